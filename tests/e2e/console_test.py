"""The console's routes, and its page in headless Chromium, against real clusters.

    console_test.py STORY...
"""

import json
import pathlib
import re
import shutil
import signal
import subprocess

import harness as c
from browser import free_port, require_chromium
from console_driver import ENTER, Console, Page
from harness import Traffic

DOCS = pathlib.Path(__file__).resolve().parents[2] / "docs" / "operate"
GENERAL_RUNBOOK = "operations.md#when-something-fails"
HOSTILE = '<img src=x onerror="hacked=1">'
HOSTILE_VALUE = "</pre><script>hacked=1</script>"


def home_of(cluster, name):
    return cluster.json("user", "show", name)["home"]


def create_user(cluster, name, home):
    """Unlike Cluster.run, this accepts a name that begins with a dash."""
    subprocess.run([*cluster.command(["user", "create", "--home", home]), "--", name],
                   check=True, capture_output=True)


def check_text_stayed_text(page):
    c.check(page.count("main img, main script") == 0, "a user's text has become markup")
    c.check(page.run("return typeof hacked") == "undefined", "a user's text has run")


# ---- the routes

def check_requests(console):
    for path in ("/", "/main.js", "/api/session"):
        status, headers, _ = console.request("GET", path)
        policy = headers["Content-Security-Policy"]
        c.check(status == 200 and "default-src 'none'" in policy and "unsafe" not in policy
                and "require-trusted-types-for 'script'" in policy, f"{path}: {status} {policy}")
    status = console.request("GET", "/api/overview", headers={"Host": "console.example"})[0]
    c.check(status == 403, f"a foreign Host header gets {status}")
    body = json.dumps({"action": "block", "region": "sh"})
    status = console.request("POST", "/api/plan", body, {"Content-Type": "text/plain"})[0]
    c.check(status == 415, f"a wrong content type gets {status}")
    for bad in ({"action": "explode", "region": "sh"}, {"action": "block", "region": "--help"},
                {"action": "drain", "region": "sh", "to": "sh"}, {"action": 7}):
        console.post("plan", 400, **bad)
    console.get("series", 400, range="soon")


def check_plans(cluster, console):
    name = "--help"
    create_user(cluster, name, "sh")
    c.wait_for("the user is replicated", cluster.equal)
    c.check(console.get("user", name=name)["user"]["name"] == name, "a dash begins a name")
    plan = console.post("plan", action="migrate", user=name, to="hk")
    console.post("apply", 400, plan=plan["plan"], confirm="sh")
    console.post("apply", 400, plan="0" * 16, confirm="hk")
    c.check(console.get("jobs")["jobs"] == [], "neither a plan nor a wrong word starts a job")
    console.post("apply", plan=plan["plan"], confirm="hk")
    console.post("apply", 400, plan=plan["plan"], confirm="hk")
    c.wait_for("one job is done",
               lambda: [job["state"] for job in console.get("jobs")["jobs"]] == ["done"])
    found = console.get("user", name=name)
    c.check(found["user"]["home"] == "hk" and len(found["moves"]) == 1, found)


def runbooks_of_causes():
    """Returns the runbook of each problem in monitoring.md, by the rule of alerts.cc."""
    problems = (DOCS / "monitoring.md").read_text().split("\n## Problems")[1].split("\n## ")[0]
    rows = re.findall(r"^\| `(\w+)` \|(.*)", problems, re.MULTILINE)
    c.check(len(rows) > 20, rows)
    link = re.compile(r"\]\(((?:operations|zones|security_runbooks|monitoring)\.md#[^)]+)")
    return {cause: found[1] if (found := link.search(rest)) else GENERAL_RUNBOOK
            for cause, rest in rows}


def check_runbooks(console):
    titles = console.request("GET", "/health.js")[2].decode()
    for cause, runbook in runbooks_of_causes().items():
        c.check(console.get("runbook", id=runbook)["markdown"].strip(), f"{runbook} is empty")
        c.check(f'["{cause}", ' in titles, f"health.js has no title for {cause}")
    console.get("runbook", 400, id="operations.md#no-such-section")


def guards():
    """Without TLS the console needs no key, so only these guards protect it."""
    with c.Cluster(secure=False, shards=1) as cluster:
        with Console(cluster) as console:
            check_requests(console)
            check_plans(cluster, console)
            check_runbooks(console)
        with Console(cluster, "--read-only") as console:
            console.post("plan", 403, action="block", region="sh")


# ---- a secure cluster, and users' text

def check_key_is_required(console):
    for headers in ({}, {"Authorization": "Bearer " + "0" * len(console.key)}):
        for method, route in (("GET", "session"), ("GET", "overview"), ("POST", "plan")):
            status = console.request(method, f"/api/{route}", headers=headers)[0]
            c.check(status == 401, f"{route} with {headers} gets {status}")


def check_hostile_names(cluster, page):
    cluster.run("user", "create", HOSTILE, "--home", "sh")
    cluster.run("device", "register", HOSTILE, "--install", 1, "--name", HOSTILE_VALUE + "\u202e")
    cluster.run("send", "--from", HOSTILE, "--to", HOSTILE, "a private body")
    page.go("users", name=HOSTILE)
    page.shows("main", HOSTILE, HOSTILE_VALUE + "\\u202e")
    c.check("a private body" not in page.text("body"), "the lookup shows a message")
    check_text_stayed_text(page)
    page.check_layout("user")

    page.click("#account a")
    page.click("select[name=to] option[value=hk]")
    page.click("#plan")
    page.shows("#confirmation", f"The home of {HOSTILE} moves")
    check_text_stayed_text(page)
    page.type("input[name=confirm]", "hk" + ENTER)
    page.shows(".job[data-state=done]", HOSTILE)
    check_text_stayed_text(page)
    for view in ("journal", "audit"):
        page.go(view)
        page.shows("main table", HOSTILE)
        check_text_stayed_text(page)
    for view, parameter in (("users", "name"), ("runbook", "id"), ("conflicts", "id")):
        page.go(view, **{parameter: HOSTILE_VALUE})
        page.shows("main .notice", "Cannot show")
        check_text_stayed_text(page)


def secure():
    require_chromium()
    with c.Cluster() as cluster:
        with Console(cluster, "--cert", cluster.issue("ann", "viewer")) as console:
            check_key_is_required(console)
            console.get("journal")
            console.post("plan", 403, action="block", region="sh")
        with Console(cluster) as console, Page() as page:
            page.enter(console)
            page.shows("#identity", "admin")
            c.check(console.key not in page.run("return location.href"), "the key stays in view")
            check_hostile_names(cluster, page)


def check_key_form(console, page):
    page.enter(console, with_key=False)
    page.type("#access input", "wrong" + ENTER)
    page.shows("#access", "did not accept")
    page.check_layout("access")
    page.type("#access input", console.key + ENTER)
    page.shows("#identity", "admin")
    page.command("refresh")
    page.shows("#identity", "admin")


def check_runbooks_render(console, page):
    for runbook in sorted({*runbooks_of_causes().values(), "operations.md#a-region-is-dead"}):
        page.go("runbook", id=runbook)
        page.shows("#runbook", f"docs/operate/{runbook}")
        c.check(not re.search(r"`|\*\*|\]\(|\|-", page.text("#runbook")), page.text("#runbook"))
        for link in page.run("return [...document.querySelectorAll('#runbook a')].map((a) => "
                             "new URLSearchParams(a.hash.split('?')[1]).get('id'))"):
            console.get("runbook", id=link)
    page.go("runbook")
    page.shows("#runbook table", "Symptom")
    page.check_layout("symptoms")


def roles():
    require_chromium()
    with c.Cluster() as cluster, Page() as page:
        with Console(cluster) as console:
            check_key_form(console, page)
            check_runbooks_render(console, page)
        for role, forbidden in (("viewer", 6), ("operator", 1)):
            with Console(cluster, "--cert", cluster.issue(f"a-{role}", role)) as console:
                console.post("plan", 403, action="failover", region="sh", to="hk")
                console.post("plan", 403 if role == "viewer" else 200, action="block", region="sh")
                page.enter(console)
                page.go("actions")
                page.shows("#action", f"This needs the role admin, and yours is {role}.")
                c.check(page.count("[name=action]:disabled") == forbidden, page.text("#action"))
                page.check_layout(role)
                page.go("audit")
                page.type("input[name=filter]", "a-viewer")
                page.shows("main table", "a-viewer", "REFUSED")
                page.check_layout("audit")


# ---- a zone is lost

def check_curves(page, *charts):
    for chart in charts:
        selector = f"[data-chart={chart}]"
        c.wait_for(f"the curve {chart} has a value above 0", lambda: page.count(
            f"{selector} canvas") and re.search(r"sh [0.]*[1-9]", page.text(f"{selector} .legend")))


def check_zone_loss(cluster, page):
    page.go("")
    page.shows("#verdict", "No problems")
    version = cluster.json("status")["versions"][0]["version"]
    page.shows("[data-process=sh-node-2]", "ready", version)
    page.shows("#lag", "Writes of sh", "Applied in hk")
    page.check_layout("healthy")

    cluster.run("zone", "kill", "sh/b")
    page.shows("#verdict", "Zone sh/b is down", "Every region serves")
    for process in ("sh-node-2", "sh-replica-2"):
        page.shows(f"[data-process={process}]", "down")
    page.shows("[data-cause=node_down]", "sh node 2 in zone b")
    page.check_layout("zone-down")
    page.click("[data-cause=node_down] a")
    page.shows("#runbook", "A node or a zone is down")
    page.shows("#runbook ol li code", "homeport node list")
    page.check_layout("runbook")

    page.go("")
    cluster.run("zone", "start", "sh/b")
    page.shows("#verdict", "No problems")
    c.check(page.count("[data-cause]") == 0, "the alerts have ended")


def check_backups_and_drills(cluster, page, backups):
    cluster.run("backup", "create", "--to", backups)
    cluster.when_calm("zone", "drill", "sh", "--seconds", 1, "--max-error-rate", 1,
                      "--max-latency-ms", 10000)
    page.go("backups")
    page.shows("[data-key='Stored backups']",
               cluster.json("backup", "list", "--from", backups)["backups"][0]["id"])
    page.shows("[data-key='Recent backup runs']", "done")
    page.shows("[data-key='Recent zone drills']", "done", "3 zones")
    page.check_layout("backups")


def check_staleness(cluster, console, page):
    page.go("")
    console.process.send_signal(signal.SIGSTOP)
    page.shows("#verdict", "state is unknown", "Still waiting")
    console.stop()
    page.shows("#verdict", "The console does not respond", "Last response")
    page.shows("main .notice", "Out of date")
    c.check(page.count(".stale .region") == 2, "the last known state is shown as stale")
    page.check_layout("stale")
    with Console(cluster, "--read-only", port=console.port):
        page.shows("#identity", "read-only")
        c.wait_for("nothing is stale", lambda: page.count(".stale") == 0)
        page.go("actions")
        page.shows("#action", "--read-only")
        c.check(page.count("[name=action]:enabled") == 0, "no action is offered")
        page.go("journal")
        page.shows("main table", "zone drill")
        page.check_layout("journal")
        cluster.down()
        page.shows("#verdict", "No region responds")
        page.shows("main .notice", "Out of date")
        page.go("")
        page.check_layout("cluster-down")


def zone_loss():
    require_chromium()
    # The page outlives its console here, and with TLS the next console would have another key.
    with c.Cluster(secure=False, shards=3) as cluster:
        cluster.await_whole()
        backups = pathlib.Path(cluster.root, "backups")
        with Console(cluster, "--backups", backups) as console, Page() as page:
            page.enter(console)
            with Traffic(cluster):
                check_zone_loss(cluster, page)
                page.go("curves")
                check_curves(page, "messages", "latency", "disk", "users")
                c.check(page.count("#range-86400:disabled"), "a day needs Prometheus")
                page.check_layout("curves")
            check_backups_and_drills(cluster, page, backups)
            check_staleness(cluster, console, page)


# ---- actions

def plan(page, action, *choices):
    page.go("actions")
    page.click(f"[name=action][value={action}]")
    for choice in choices:
        page.click(choice)
    if action == "migrate":
        page.type("input[name=user]", "alice")
    page.click("#plan")
    page.shows("#confirmation", action)


def apply(page, word):
    page.shows("main", "Applied from this console")
    c.wait_for("the jobs are listed", lambda: "Loading" not in page.text("main"))
    jobs = page.count(".job")
    page.type("input[name=confirm]", word + "x")
    c.check(page.count("#apply:disabled"), "a wrong word enables the button")
    page.type("input[name=confirm]", word + ENTER)
    c.wait_for("the job ends", lambda: page.count(".job:not([data-state=running])") > jobs, 120)
    c.check(page.count(".job[data-state=failed]") == 0, page.text(".job"))


def region(name):
    return f"select[name=region] option[value={name}]"


def successor(name):
    return f"select[name=to] option[value={name}]"


def check_migration(cluster, page):
    plan(page, "migrate", successor("hk"))
    page.type("input[name=user]", "alice")
    c.check(page.count("#confirmation") == 0, "an edit discards the plan")
    page.click("#plan")
    page.type("input[name=confirm]", "h")
    checked = page.text("#verdict small")
    c.wait_for("the page has polled", lambda: page.text("#verdict small") != checked)
    kept = page.run("return [document.activeElement.value, document.forms[0].to[0].value]")
    c.check(kept == ["h", "hk"], f"polling has disturbed the form: {kept}")
    c.check(home_of(cluster, "alice") == "sh", "a plan changes nothing")
    apply(page, "hk")
    page.go("users")
    page.type("input[name=name]", "alice" + ENTER)
    page.shows("#account", "hk")
    page.shows("[data-key=Moves]", "alice --to hk")


def check_drain(cluster, page):
    slow = cluster.start("region", "drain", "hk", "--to", "sh", "--rate", "1/s")
    try:
        page.go("")
        page.shows("[data-key='In progress']", "drain", "hk --to sh", "moved")
        page.check_layout("draining")
    finally:
        slow.send_signal(signal.SIGINT)
        slow.wait(60)
    plan(page, "drain", region("hk"), "input[name=to][value=sh]")
    apply(page, "hk")
    c.wait_for("alice has moved", lambda: home_of(cluster, "alice") == "sh")
    page.go("")
    page.shows(".region[data-key=hk]", "drained")
    plan(page, "undrain", region("hk"))
    apply(page, "hk")


def check_block(page):
    plan(page, "block", region("hk"))
    apply(page, "hk")
    page.shows("#verdict", "hk is blocked", "Unblock hk")
    page.click("#verdict a")
    page.shows("select[name=region] :checked", "hk")
    page.click("#plan")
    page.shows("#confirmation", "unblock")
    apply(page, "hk")
    page.shows("#verdict", "No problems")


def check_failover_and_conflict(cluster, page):
    box = cluster.wan
    c.wait_for("all is replicated", cluster.equal)
    box("cut sh<>hk")
    cluster.run("record", "put", "alice", "notes", "one", HOSTILE_VALUE, "--via", "sh")
    cluster.kill_region("sh")
    box("reset sh<>hk")
    box("heal sh<>hk")
    page.go("")
    page.shows("#verdict", "sh is down")
    page.check_layout("region-down")
    plan(page, "failover", region("sh"), successor("hk"))
    page.shows("#confirmation", "can never serve again", "0 of 3")
    page.check_layout("failover")
    apply(page, "sh")
    page.check_layout("jobs")
    page.go("")
    page.shows(".region[data-key=sh]", "failed over", "hk has inherited")

    cluster.run("record", "put", "alice", "notes", "one", "written later", "--via", "hk")
    cluster.run("region", "rejoin", "sh", timeout=300)
    page.shows(".region[data-key=sh]", "healthy")
    page.check_layout("rejoined")
    page.click("[data-cause=conflicts] a")
    page.shows("main table", "alice", "record notes/one")
    page.click("main table a")
    page.shows("[data-side=old]", HOSTILE_VALUE)
    page.shows("[data-side=new]", "written later")
    check_text_stayed_text(page)
    page.check_layout("conflict")


def actions():
    require_chromium()
    with c.Cluster(restart=False, wan=True) as cluster:
        cluster.run("user", "create", "alice", "--home", "sh")
        with Console(cluster) as console, Page() as page:
            page.enter(console)
            check_migration(cluster, page)
            check_drain(cluster, page)
            check_block(page)
            check_failover_and_conflict(cluster, page)


# ---- Prometheus

def prometheus_of(cluster, port):
    config = pathlib.Path(cluster.root, "prometheus.yml")
    targets = [{"targets": [cluster.region(name)["http"]], "labels": {"region": name}}
               for name in cluster.regions.split(",")]
    job = {"job_name": "node", "static_configs": targets, "scheme": "https",
           "tls_config": {"ca_file": str(cluster.certs / "ca.crt")}}
    config.write_text(json.dumps({"global": {"scrape_interval": "1s"}, "scrape_configs": [job]}))
    return cluster.spawn(["prometheus", f"--config.file={config}",
                          f"--web.listen-address=127.0.0.1:{port}",
                          f"--storage.tsdb.path={cluster.root}/prometheus"])


def prometheus():
    require_chromium()
    if not shutil.which("prometheus"):
        c.skip("no prometheus here (Debian: prometheus)")
    port = free_port()
    with c.Cluster() as cluster:
        with Console(cluster, "--prometheus", f"http://127.0.0.1:{port}") as console, \
                Page() as page, Traffic(cluster):
            page.enter(console)
            page.go("curves")
            page.click("#range-21600")
            page.shows("main .notice", "Prometheus at", "gives no values")
            with prometheus_of(cluster, port):
                def has_rates():
                    status, _, body = console.request("GET", "/api/series?range=21600", headers={
                        "Authorization": f"Bearer {console.key}"})
                    return status == 200 and all(
                        chart["series"] for chart in json.loads(body)["charts"][:2])

                c.wait_for("Prometheus has rates and latencies", has_rates)
                page.command("refresh")
                page.shows("#source", "From Prometheus")
                check_curves(page, "messages", "latency", "users")
                page.check_layout("prometheus")


if __name__ == "__main__":
    c.main(alone=(guards, secure, roles, zone_loss, actions, prometheus))
