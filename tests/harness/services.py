"""A service manager for tests that decide when each process of a cluster starts and stops."""

import os


class Services:
    """Knows the processes by their names, such as "sh-node-2". It never restarts one by itself."""

    def __init__(self, cluster):
        self.cluster, self.running = cluster, {}
        self.arguments = {"coordinator": ("--role", "coordinator")}
        for region in cluster.config()["region"]:
            roles = {f"replica-{n}": ("replica", "--replica", n) for n in (1, 2, 3)}
            if "node" in region:
                roles |= {f"node-{n}": ("node", "--node", n) for n in (1, 2, 3)}
                roles["coordinator"] = ("coordinator",)
            else:
                roles["node"] = ("region",)
            name = region["name"]
            for role, arguments in roles.items():
                self.arguments[f"{name}-{role}"] = ("--region", name, "--role", *arguments)

    def launch(self, name, programs=None):
        cluster = self.cluster
        self.running[name] = cluster.spawn([
            f"{programs or os.path.dirname(cluster.bin)}/homeportd", *self.arguments[name],
            "--config", cluster.config_file, "--log-file", f"{cluster.root}/{name}.log"])

    def start_all(self, programs=None):
        for name in self.arguments:
            self.launch(name, programs)

    def stop(self, name):
        """Returns the exit code."""
        return self.running[name].end()
