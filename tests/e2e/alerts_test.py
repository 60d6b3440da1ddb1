"""promtool accepts the alert rules, and each rule has a case that fires and one that is quiet."""

import pathlib
import shutil
import subprocess

import cluster as c

try:
    import yaml
except ImportError:
    c.skip("no PyYAML here: apt-get install python3-yaml")

FOLDER = pathlib.Path(__file__).resolve().parents[2] / "docker/prometheus"


def promtool(*args):
    done = subprocess.run(["promtool", *args], cwd=FOLDER, capture_output=True, text=True,
                          timeout=120)
    c.check(done.returncode == 0, f"promtool {' '.join(args)}:\n{done.stdout}{done.stderr}")


def check_every_rule_has_cases():
    groups = yaml.safe_load((FOLDER / "alerts.yml").read_text())["groups"]
    rules = {rule["alert"] for group in groups for rule in group["rules"] if "alert" in rule}
    tests = yaml.safe_load((FOLDER / "alerts_test.yml").read_text())["tests"]
    cases = [case for test in tests for case in test.get("alert_rule_test", [])]
    firing = {case["alertname"] for case in cases if case.get("exp_alerts")}
    quiet = {case["alertname"] for case in cases if not case.get("exp_alerts")}
    c.check(rules <= firing, f"alerts_test.yml has no firing case for {sorted(rules - firing)}")
    c.check(rules <= quiet, f"alerts_test.yml has no quiet case for {sorted(rules - quiet)}")
    # promtool passes a quiet case of a rule that does not exist.
    c.check(quiet <= rules, f"alerts.yml has no rule {sorted(quiet - rules)}")


def main():
    check_every_rule_has_cases()
    if shutil.which("promtool") is None:
        c.skip("no promtool here: apt-get install prometheus")
    promtool("check", "rules", "alerts.yml")
    promtool("test", "rules", "alerts_test.yml")
    print("ok", flush=True)


main()
