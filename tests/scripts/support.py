"""Shared by the tests of the scripts in scripts/."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PROJECT = Path(__file__).resolve().parents[2]


class TreeTest(unittest.TestCase):
    """Each test gets an empty directory, `self.root`."""

    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def program(self, name, commands):
        """Makes the shell script bin/NAME, which stands in for a tool."""
        path = self.write(f"bin/{name}", f"#!/bin/sh\n{commands}\n")
        path.chmod(0o755)
        return path

    def script(self, name, *arguments, **options):
        """Runs a script of the project and returns its exit code and all that it printed."""
        done = subprocess.run([sys.executable, PROJECT / "scripts" / name, *arguments], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **options)
        return done.returncode, done.stdout
