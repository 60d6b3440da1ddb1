"""promtool accepts the alert rules, and each has a runbook, a firing case and a quiet case."""

import pathlib
import re
import shutil
import subprocess

import harness as c

try:
    import yaml
except ImportError:
    c.skip("no PyYAML here: apt-get install python3-yaml")

PROJECT = pathlib.Path(__file__).resolve().parents[2]
FOLDER = PROJECT / "docker/prometheus"
RULES = [rule for group in yaml.safe_load((FOLDER / "alerts.yml").read_text())["groups"]
         for rule in group["rules"] if "alert" in rule]
# The package installs the pages of docs/ here.
RUNBOOK_URL = re.compile(r"file:///usr/share/doc/homeport/(docs/operate/\w+\.md)#([\w-]+)")


def promtool(*args):
    done = subprocess.run(["promtool", *args], cwd=FOLDER, capture_output=True, text=True,
                          timeout=120)
    c.check(done.returncode == 0, f"promtool {' '.join(args)}:\n{done.stdout}{done.stderr}")


def anchors_of(page):
    prose = re.sub(r"(?ms)^ *```.*?^ *```", "", page.read_text())
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")
            for title in re.findall(r"(?m)^#+ (.+)$", prose)}


def check_every_rule_has_a_runbook():
    for rule in RULES:
        name, annotations = rule["alert"], rule["annotations"]
        url = RUNBOOK_URL.fullmatch(annotations.get("runbook_url", ""))
        c.check(url, f"{name} has no runbook_url that points into the installed manual")
        page, anchor = url.groups()
        c.check(anchor in anchors_of(PROJECT / page), f"{name}: {page} has no heading #{anchor}")
        c.check(f"{page}#{anchor}." in annotations["description"],
                f"the description of {name} names another runbook than its runbook_url")


def check_every_rule_has_cases():
    rules = {rule["alert"] for rule in RULES}
    tests = yaml.safe_load((FOLDER / "alerts_test.yml").read_text())["tests"]
    cases = [case for test in tests for case in test.get("alert_rule_test", [])]
    firing = {case["alertname"] for case in cases if case.get("exp_alerts")}
    quiet = {case["alertname"] for case in cases if not case.get("exp_alerts")}
    c.check(rules <= firing, f"alerts_test.yml has no firing case for {sorted(rules - firing)}")
    c.check(rules <= quiet, f"alerts_test.yml has no quiet case for {sorted(rules - quiet)}")
    # promtool passes a quiet case of a rule that does not exist.
    c.check(quiet <= rules, f"alerts.yml has no rule {sorted(quiet - rules)}")


def main():
    check_every_rule_has_a_runbook()
    check_every_rule_has_cases()
    if shutil.which("promtool") is None:
        c.skip("no promtool here: apt-get install prometheus")
    promtool("check", "rules", "alerts.yml")
    promtool("test", "rules", "alerts_test.yml")
    print("ok", flush=True)


main()
