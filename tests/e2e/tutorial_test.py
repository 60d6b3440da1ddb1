#!/usr/bin/env python3
"""Runs the commands of README.md and docs/start/tutorial.md with the programs in $HOMEPORT_BIN.

Every `sh` block runs in order and must succeed. Variables carry over from block to block, as in one
terminal. A `text` block lists lines that the output of the `sh` block before it must contain.
Replication is asynchronous, so the last command of that block is repeated until they appear; it
must therefore only read. Other blocks, such as the `console` block that builds, are not run.
Runs of spaces count as one. `homeport up` picks free ports.
"""

import dataclasses
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time

import harness as c

ROOT = pathlib.Path(__file__).resolve().parents[2]
TUTORIAL = ROOT / "docs/start/tutorial.md"
TUTORIAL_BYTES_MAX = 6000
BLOCK_SECONDS = 240
OUTPUT_SECONDS = 30


@dataclasses.dataclass
class Step:
    script: str
    expected: list[str] = dataclasses.field(default_factory=list)

    def last_command(self):
        return self.script.replace("\\\n", " ").splitlines()[-1]


def read_steps(markdown):
    steps = []
    for language, body in re.findall(r"(?ms)^```(\w*)\n(.*?)^```$", markdown):
        if language == "sh":
            steps.append(Step(body))
        elif language == "text":
            steps[-1].expected += body.splitlines()
        else:
            c.check(language == "console", f"a block in '{language}' would not be tested:\n{body}")
    return steps


class Terminal:
    """Runs scripts in one directory, and hands the variables of each on to the next."""

    def __init__(self, directory, programs):
        self.directory = directory
        self.environment = {"PATH": f"{programs}{os.pathsep}{os.environ['PATH']}",
                            "HOME": directory}
        # A sanitizer build needs its suppressions.
        self.environment.update(
            {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")})

    def run(self, script):
        """Returns stdout and stderr together. Raises AssertionError if a command fails."""
        saved = pathlib.Path(self.directory, ".environment")
        # Output goes to a file: a detached supervisor could keep a pipe open.
        with tempfile.TemporaryFile("w+", errors="replace") as file:
            done = subprocess.run(
                ["bash", "-aeu", "-o", "pipefail", "-c", f'{script}\nenv -0 > "$0"', saved],
                cwd=self.directory, env=self.environment, stdin=subprocess.DEVNULL,
                stdout=file, stderr=file, timeout=BLOCK_SECONDS)
            file.seek(0)
            output = file.read()
        c.check(done.returncode == 0, f"exit code {done.returncode} from:\n{script}\n{output}")
        self.environment = dict(pair.split("=", 1) for pair in saved.read_text().split("\0")[:-1])
        return output


def squeezed(text):
    return re.sub(" +", " ", text)


def run_step(terminal, step):
    print(step.script, end="", flush=True)
    output = terminal.run(step.script)
    deadline = time.monotonic() + OUTPUT_SECONDS
    while missing := [line for line in step.expected if squeezed(line) not in squeezed(output)]:
        c.check(time.monotonic() < deadline, f"the output lacks {missing}:\n{output}")
        time.sleep(0.1)
        output = terminal.run(step.last_command())
    print(output, flush=True)


def follow(steps):
    """Runs the steps in a new directory. They must stop the cluster that they start."""
    programs = os.path.abspath(os.environ["HOMEPORT_BIN"])
    directory = tempfile.mkdtemp(prefix="homeport-tutorial-", dir=os.environ.get("HOMEPORT_TMP"))
    terminal = Terminal(directory, programs)
    try:
        for step in steps:
            run_step(terminal, step)
    except BaseException:
        subprocess.run([f"{programs}/homeport", "down", "--data", f"{directory}/cluster"],
                       capture_output=True, timeout=BLOCK_SECONDS)
        print(f"FAILED; data and logs are kept in {directory}", file=sys.stderr)
        raise
    shutil.rmtree(directory)


def main():
    for tool in ("curl", "jq"):
        if not shutil.which(tool):
            c.skip(f"the tutorial needs {tool}")
    size = TUTORIAL.stat().st_size
    c.check(size <= TUTORIAL_BYTES_MAX, f"the tutorial has {size} of {TUTORIAL_BYTES_MAX} bytes")
    steps = read_steps(TUTORIAL.read_text())
    c.check(any(step.expected for step in steps), "the tutorial shows commands and their output")

    first_message, = re.findall(r"(?ms)^```sh\n(.*?)^```$", (ROOT / "README.md").read_text())
    follow([Step(first_message, ["hello"]), Step("homeport down\n")])
    follow(steps)


if __name__ == "__main__":
    main()
