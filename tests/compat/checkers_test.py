"""Each comparison of the compatibility tests notices a planted break, and allows an addition."""

import base64
import json
import shutil
import tarfile
import tempfile
import unittest
from pathlib import Path

import recordings
from compare import differences, json_facts, missing_facts
from programs import built_sdk, scratch_directory
from releases import LATEST, RELEASES
from surface import command_line, config_keys, metrics, sdk_types


class StoredResultsTest(unittest.TestCase):
    RELEASED = {"messages": [{"id": "1", "seq": 1}, {"id": "2", "seq": 2}]}

    def test_allows_a_new_key(self) -> None:
        current = {"messages": [{"id": "1", "seq": 1, "new": 0}, {"id": "2", "seq": 2}], "new": 0}
        self.assertEqual(list(differences(self.RELEASED, current)), [])

    def test_notices_every_other_change(self) -> None:
        first, second = self.RELEASED["messages"]
        for messages in ([first], [first, second, second], [second, first], [{"id": "1"}, second],
                         [{"id": 1, "seq": 1}, second], [{"id": "1", "seq": True}, second], None):
            with self.subTest(messages):
                self.assertTrue(list(differences(self.RELEASED, {"messages": messages})))


class FactsTest(unittest.TestCase):
    def test_notices_a_json_key_that_is_renamed_or_changes_type(self) -> None:
        released = json_facts("sync", {"messages": [{"id": "1"}]})
        for message in ({"message_id": "1"}, {"id": 1}, {"id": None}):
            self.assertEqual(missing_facts(released, json_facts("sync", {"messages": [message]})),
                             ["sync: .messages[].id string"])

    def test_allows_a_null_to_become_a_value_but_not_to_vanish(self) -> None:
        released = json_facts("group show", {"owner": None})
        self.assertEqual(missing_facts(released, json_facts("group show", {"owner": "1"})), [])
        self.assertEqual(missing_facts(released, json_facts("group show", {})),
                         ["group show: .owner null"])

    def test_notices_a_flag_that_changes_its_form(self) -> None:
        released = set(command_line.option_facts("up", "--role TEXT:{all,region}"))
        for entry, lost in (("--role TEXT:{all}", "up: --role accepts region"),
                            ("--role TEXT:{all,region} REQUIRED", "up: --role is optional"),
                            ("--role", "up: --role takes a value")):
            self.assertIn(lost, missing_facts(released,
                                              set(command_line.option_facts("up", entry))))

    def test_notices_a_metric_that_loses_a_label_or_changes_type(self) -> None:
        released = metrics.facts_in("region", '# TYPE lag gauge\nlag{from="hk",region="sh"} 0\n')
        current = metrics.facts_in("region", '# TYPE lag counter\nlag{region="sh",new="x"} 0\n')
        self.assertEqual(missing_facts(released, current),
                         ["region: lag has label from", "region: lag is a gauge"])

    def test_notices_a_configuration_key_that_the_daemon_does_not_know(self) -> None:
        sample = (LATEST.directory / "config" / "smallest.toml").read_text()
        with tempfile.TemporaryDirectory() as directory:
            file = Path(directory) / "cluster.toml"
            self.assertIsNone(config_keys.parse_error(file, sample.splitlines()))
            error = config_keys.parse_error(file, ["removed_key = 1", *sample.splitlines()])
        self.assertIn("removed_key", error or "")


class SdkTypesTest(unittest.TestCase):
    def test_notices_breaks_and_allows_an_optional_member(self) -> None:
        sdk = built_sdk()
        with scratch_directory() as copy:
            shutil.copytree(sdk / "dist", copy / "dist")
            shutil.copy(sdk / "package.json", copy)
            (copy / "node_modules").symlink_to(sdk / "node_modules")
            for name, old, new in (
                    ("index", "{ randomId }", "{}"),
                    ("chat_client", "flush()", "flush(ms: number)"),
                    ("store", "install: string", "install: number"),
                    ("store", "snapshot: string", "snapshot?: string"),
                    ("store", "interface Store {", "interface Store { clear(): void;"),
                    ("store", "interface Range {", "interface Range { added?: number;")):
                file = copy / "dist" / f"{name}.d.ts"
                file.write_text(file.read_text().replace(old, new))
            lost = missing_facts(recordings.load(LATEST)["sdk_types"], sdk_types.observe(copy))
        self.assertEqual({fact.partition(":")[0] for fact in lost},
                         {"typeof randomId", "typeof randomId()", "ChatClient.flush", "Store",
                          "DeviceState.install", "DeviceState.snapshot"})


class ArchivesTest(unittest.TestCase):
    def test_hold_no_private_key(self) -> None:
        contents = []
        for release in RELEASES.values():
            for path in release.directory.glob("*.tar.xz"):
                with tarfile.open(path) as archive:
                    for member in archive:
                        if member.name.endswith(".bundle"):
                            files = json.load(archive.extractfile(member))["files"]
                            contents += map(base64.b64decode, files.values())
                        elif member.isfile() and not member.issparse():
                            contents.append(archive.extractfile(member).read())
        self.assertTrue(any(b"BEGIN CERTIFICATE" in content for content in contents))
        self.assertFalse(any(b"PRIVATE KEY" in content for content in contents))


class RecordingsTest(unittest.TestCase):
    def test_notices_a_lost_fact_of_each_kind(self) -> None:
        released = recordings.load(LATEST)
        for kind in released:
            lost = min(released[kind])
            current = {**released, kind: (released[kind] - {lost}) | {"an addition"}}
            self.assertEqual(list(recordings.regressions(released, current)),
                             [f"{kind}.txt: no longer true: {lost}"])

    def test_notices_a_command_without_a_recording_or_a_reason(self) -> None:
        released = recordings.load(LATEST)
        released["command_line"].add("homeport user forget: runs")
        reasons = recordings.load_reasons(LATEST)
        self.assertEqual(len(list(recordings.gaps(released, reasons))), 1)
        self.assertEqual(list(recordings.gaps(released, {**reasons, "user forget": "Why."})), [])

    def test_notices_a_reason_that_is_out_of_date(self) -> None:
        reasons = {**recordings.load_reasons(LATEST), "user show": "Why."}
        self.assertEqual(len(list(recordings.gaps(recordings.load(LATEST), reasons))), 1)


if __name__ == "__main__":
    unittest.main()
