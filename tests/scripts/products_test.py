"""What the built programs contain, and what they must not: products_test.py BUILD_DIR"""

import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from support import PROJECT

BUILD = Path(sys.argv.pop(1))


def output_of(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def symbols_of(program):
    return output_of("nm", BUILD / "bin" / program)


def link_command_of(program):
    return output_of("ninja", "-C", BUILD, "-t", "commands", "-s", f"bin/{program}")


class ProductsTest(unittest.TestCase):
    def test_only_the_daemon_for_scenarios_has_planted_bugs(self):
        self.assertTrue("planted_id" in symbols_of("homeportd-planted"))
        for program in ("homeport", "homeportd"):
            symbols = symbols_of(program).lower().splitlines()
            self.assertEqual([symbol for symbol in symbols if "planted" in symbol], [], program)

    def test_every_folder_with_a_planted_bug_has_a_copy_in_which_it_works(self):
        sites = output_of("grep", "-rl", 'HOMEPORT_PLANTED("', "--include=*.cc", "--include=*.h",
                          *(PROJECT / top for top in ("core", "coordination", "quorum_queue",
                                                      "replicator", "router", "daemon")))
        folders = {Path(site).parent.relative_to(PROJECT) for site in sites.splitlines()
                   if not site.endswith("/planted.h")
                   and "tests" not in Path(site).relative_to(PROJECT).parts}
        self.assertTrue(folders)
        for folder in folders:
            self.assertIn(f"libhomeport_{'_'.join(folder.parts)}_planted.a",
                          link_command_of("homeportd-planted"))

    def test_the_client_library_links_no_server_code(self):
        command = link_command_of("homeport-life")  # It uses router/client and nothing else.
        linked = set(re.findall(r"libhomeport_(\w+?)(?:_schemas)?\.a", command))
        self.assertEqual(linked - {"life", "core_flags"}, {
            "router_client", "router_wire", "core_messaging_model", "core_messaging_values",
            "core_net", "core_tls", "core_security", "core_io", "core_store", "core_config",
            "core", "router_overload"})
        for program in ("homeport-life", "compat-client-program"):
            self.assertNotIn("rocksdb", link_command_of(program))
        self.assertIn("rocksdb", link_command_of("homeportd"))

    def test_the_client_headers_include_no_schema_and_no_store(self):
        for header in ("client.h", "session.h"):
            included = output_of("c++", "-std=c++20", "-MM", "-I", PROJECT, "-x", "c++",
                                 PROJECT / "router/client" / header)
            self.assertIn("commands.h", included)
            self.assertEqual(re.findall(r"\S*(?:capnp|/store/|/config/|/model/)\S*", included), [])

    def test_configuring_again_changes_no_command_line(self):
        with tempfile.TemporaryDirectory() as build:
            commands = []
            for _ in range(2):
                output_of("cmake", "-S", PROJECT, "-B", build, "--preset", "release")
                commands.append(Path(build, "compile_commands.json").read_text().splitlines())
        self.assertEqual([line for line in commands[1] if line not in commands[0]][:1], [])


if __name__ == "__main__":
    unittest.main()
