"""Runs clang-tidy for scripts/lint.py, and caches its clean results.

Most of clang-tidy's time goes into other projects' headers, so the sources of a folder are checked
in batches, which unity_build.py forms. The path-sensitive analyzer follows only the functions of
the main file. It therefore runs only on request, and then every source is checked by itself.
"""

import hashlib
import os
import re
import shutil
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor, as_completed
from dataclasses import dataclass
from pathlib import Path

import unity_build


@dataclass(frozen=True)
class Batch:
    files: tuple[str, ...]
    text: str = ""  # If there are several files, a source that includes them.

    def __str__(self) -> str:
        return self.files[0] + (f" and {len(self.files) - 1} more" if self.files[1:] else "")


def configs_of(name: str) -> list[Path]:
    return [config for at in Path(name).parents if (config := at / ".clang-tidy").exists()]


def batches_of(sources: list[str]) -> list[Batch]:
    """Groups the sources by folder, and returns the largest batch first.

    A source stays alone if it has a main function, or a .clang-tidy besides the project's.
    """
    groups: dict[Path, list[Path]] = {}
    for name in sources:
        path = Path(name)
        alone = b"\nint main(" in path.read_bytes() or len(configs_of(name)) > 1
        groups.setdefault(path if alone else path.parent, []).append(path)
    units = [unit for paths in groups.values()
             for unit in unity_build.combine(unity_build.units_of(Path(), paths))]
    return [Batch(tuple(re.findall(r'"(.+\.cc)"', unit.text)),
                  unit.text.replace('.cc"', '.cc"  // NOLINT(bugprone-suspicious-include)'))
            for unit in sorted(units, key=lambda unit: -unit.size)]


class ClangTidy:
    """Checks sources, and each header as a part of one of those sources or else by itself."""

    def __init__(self, files: list[str], build: str, cache: Path, analyze: bool) -> None:
        self.files = files
        self.cache = cache
        self.analyze = analyze
        self.covered: set[str] = set()  # The files that have been a part of some batch.
        self.flags = [
            "-x", "c++", "-std=c++20", "-I.", "-isystem", f"{build}/schemas",
            "-I", f"{build}/released_headers", "-DHOMEPORT_PLANTED_BUGS",
            '-DHOMEPORT_SOURCE_DIR="."', '-DTEST_SERVER=""']
        self.version = subprocess.check_output(["clang-tidy", "--version"])

    def findings_in_unit(self, unit: str) -> str:
        """Returns what is wrong with a translation unit, or an empty string."""
        rule = subprocess.run(["c++", "-M", "-w", *self.flags, unit],
                              capture_output=True, text=True)
        if rule.returncode != 0:
            return f"{rule.stderr}lint: the preprocessor failed\n"
        inputs = [os.path.normpath(name) for name in rule.stdout.split()[1:] if name != "\\"]
        checked = sorted(set(inputs) & set(self.files))
        self.covered.update(checked)
        options = ["--quiet", f"--header-filter=({'|'.join(map(re.escape, checked))})$",
                   *([] if self.analyze else ["--checks=-clang-analyzer-*"]),
                   "--", "-Wno-pragma-once-outside-header", *self.flags]
        digest = hashlib.sha256(repr((self.version, options)).encode())
        for name in inputs + list(map(str, configs_of(unit))):
            digest.update(Path(name).read_bytes())
        clean = self.cache / digest.hexdigest()
        if not clean.exists():
            done = subprocess.run(["clang-tidy", unit, *options], text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            if done.returncode != 0:
                return f"{done.stdout}lint: clang-tidy failed\n"
            self.cache.mkdir(parents=True, exist_ok=True)
            clean.touch()
        return ""

    def findings_in(self, batch: Batch) -> str:
        if len(batch.files) > 1:
            with tempfile.TemporaryDirectory() as folder:
                shutil.copy(".clang-tidy", folder)
                Path(folder, "batch.cc").write_text(batch.text)
                findings = self.findings_in_unit(f"{folder}/batch.cc")
            if "[clang-diagnostic-error]" not in findings:
                return findings
            # Two programs in one folder may define the same public name.
            print(f"clang-tidy: {batch} do not compile together; checking each alone", flush=True)
        return "".join(map(self.findings_in_unit, batch.files))

    def check(self, kind: str, batches: list[Batch]) -> bool:
        started = time.monotonic()
        pool = ThreadPoolExecutor(os.cpu_count())
        try:
            jobs = {pool.submit(self.findings_in, batch): batch for batch in batches}
            for number, job in enumerate(as_completed(jobs), start=1):
                print(f"clang-tidy: {kind} [{number}/{len(jobs)}, "
                      f"{time.monotonic() - started:.0f} s] {jobs[job]}"
                      + (": FAILED" if job.result() else ""), flush=True)
        finally:
            pool.shutdown(cancel_futures=True)  # Ctrl-C must not wait for the remaining batches.
        findings = "".join(job.result() for job in jobs)
        print(findings, end="", flush=True)
        return not findings

    def run(self) -> bool:
        sources = [name for name in self.files if name.endswith(".cc")]
        batches = [Batch((name,)) for name in sources] if self.analyze else batches_of(sources)
        clean = self.check("sources", batches)
        headers = sorted(set(self.files).difference(sources, self.covered))
        return self.check("headers", [Batch((name,)) for name in headers]) and clean
