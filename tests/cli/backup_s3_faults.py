"""The cases of backup_s3_faults.sh.  Only the bucket's clock moves, because a copy follows that one.

SPDX-License-Identifier: GPL-2.0-or-later
"""
import email.utils
import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import time
import unittest

from backup_s3_case import CopyCase
from s3_bucket import DAY_S, Version, error, parse_time, print_time


class Copies(CopyCase):
    def two_months(self):
        """Leaves a monthly copy without locks and a locked one, and returns the versions of each."""
        self.configure("keep_monthly = 12")
        monthly = self.first_copy()
        self.take()
        self.copy(45)
        self.disk = self.take()
        return monthly, self.versions_of(self.states()[1])

    def test_a_refusal_at_any_step_deletes_nothing_and_leaves_a_locked_copy(self):
        monthly, last = self.two_months()
        for _ in self.in_turn(70, lambda request: error(403, "AccessDenied")):
            self.assertLessEqual(monthly | last, set(self.bucket.versions))
            if self.status == 0:
                self.assertEqual(len(self.states()), 3)
            self.assertGreaterEqual(self.days_locked(self.versions_of(self.states()[-1])), 30)

    def test_a_wrong_byte_in_any_download_deletes_nothing(self):
        def garble(request):
            status, headers, body = self.bucket.answer(request)
            return status, headers, body[:len(body) // 2] + b"~" + body[len(body) // 2 + 1:]

        monthly, last = self.two_months()
        for _ in self.in_turn(90, garble, lambda request: request.operation in ("get", "get-lock", "list")):
            self.assertLessEqual(monthly | last, set(self.bucket.versions))

    def test_a_listing_with_a_wrong_key_or_id_deletes_nothing_and_sends_nothing_again(self):
        monthly, last = self.two_months()
        self.copy(90)
        state, pack = self.bucket.find("state-")[0], min(self.bucket.find("packs/"), key=lambda row: row.time_s)
        current = max(self.bucket.find("packs/"), key=lambda row: row.time_s)
        for right, wrong in ((state.key, "stbte" + state.key[5:]), (pack.key, pack.key[:-1] + "x"),
                             (f">{current.id}<", f">{current.id}0<")):
            def garble(request):
                status, headers, body = self.bucket.answer(request)
                return status, headers, body.replace(right.encode(), wrong.encode())

            for _ in self.in_turn(130, garble, lambda request: request.operation == "list"):
                self.assertLessEqual(monthly | last, set(self.bucket.versions))
                self.assertEqual(self.asked("delete", "packs/") + self.asked("put", "packs/"), [])

    def test_a_listing_with_a_wrong_time_pushes_no_copy_out(self):
        def garble(request):
            status, headers, body = self.bucket.answer(request)
            return status, headers, body.replace(print_time(state.time_s).encode(), later.encode())

        self.two_months()
        state, second = self.bucket.find("state-")
        later = print_time(second.time_s + 1)  # The first copy then seems to be the last one of the second month.
        for _ in self.in_turn(90, garble, lambda request: request.operation == "list"):
            self.assertEqual(len(self.states()), 3)

    def test_a_state_that_stays_unreadable_keeps_all_older_files_and_is_named(self):
        monthly, _ = self.two_months()
        state = self.bucket.find("state-")[0]
        right, state.data = state.data, state.data.replace(b"vrms", b"VRMS")
        self.assertIn(f"pruning failed: {state.key} cannot be read", self.copy(90, status=1))
        self.assertLessEqual(monthly, set(self.bucket.versions))
        state.data = right
        self.copy(91)

    def test_the_last_copy_stays_locked_while_uploads_fail(self):
        last = self.first_copy()
        self.take()
        self.copy(5, self.refusing("put"), 1)
        self.assertEqual(self.asked("put-lock", ""), [])
        for day in (15, 29, 100):
            self.copy(day, self.refusing("put"), 1)
            self.assertEqual(self.days_locked(last), 30)
        self.copy(101, self.refusing("put"), 1)
        self.assertEqual(self.asked("put-lock", ""), [])

    def test_the_last_copy_stays_locked_if_each_upload_is_killed(self):
        def kill(request):
            if request.operation == "put":
                self.child.kill()
            return self.bucket.answer(request)

        last = self.first_copy()
        self.copy(20, kill, -9)
        self.assertEqual(self.days_locked(last), 30)

    def test_the_last_copy_stays_locked_if_its_state_cannot_be_read(self):
        last = self.first_copy()
        self.copy(20, self.refusing("get"), 1)
        self.assertEqual(self.days_locked(last), 30)

    def test_a_lock_that_is_refused_does_not_end_the_others(self):
        last = self.first_copy()
        index = self.bucket.find("index/")[0]
        self.assertIn("cannot be locked again", self.copy(28, self.refusing("put-lock", index.key), 1))
        self.assertGreaterEqual(self.days_locked(last - {index.id}), 15)

    def test_the_last_copy_stays_locked_without_a_repository(self):
        last = self.first_copy()
        shutil.rmtree(self.repository)
        self.copy(20, status=1)
        self.assertEqual(self.days_locked(last), 30)

    def test_a_copy_of_damage_does_not_displace_the_last_whole_one(self):
        self.configure("keep_last = 1")
        whole = self.first_copy()
        self.take()
        max((self.repository / "packs").glob("*/*"), key=lambda path: path.stat().st_size).unlink()
        for day in (1, 25, 80):
            self.assertIn("the copy has the damage", self.copy(day, status=1))
            self.assertGreaterEqual(self.days_locked(whole), 29)
        self.copy(200, self.refusing("put"), 1)
        self.assertEqual(self.days_locked(whole | self.versions_of(self.states()[-1])), 30)

    def test_a_copy_that_has_lost_a_pack_pushes_no_whole_one_out(self):
        self.configure("keep_last = 2")
        whole = self.first_copy()
        self.take()
        self.copy(1)
        del self.bucket.versions[max(self.bucket.find("packs/"), key=lambda row: row.time_s).id]
        self.take()
        self.copy(50)
        self.assertLessEqual(whole, set(self.bucket.versions))

    def test_a_copy_that_pauses_for_longer_than_the_lock_loses_nothing(self):
        self.configure("keep_last = 1", "copy = daily", "pause_after = 1ms")
        last = self.first_copy()
        disk = self.take(2500000)
        (self.repository / "remotes/offsite/record").unlink()
        sent = []
        for day in range(50, 500, 50):
            output = self.copy(day, command=("schedule", "run", "--threads", "1", "--connect", "test:///default"))
            sent += self.asked("put", "packs/")
            if "goes on with the copy" not in output:
                break
            self.assertEqual(self.days_locked(last), 30)
        self.assertGreater(day, 100)
        self.assertEqual(len(sent), len(set(sent)))
        self.assert_restores(disk)

    def test_a_full_bucket_is_pruned(self):
        monthly, last = self.two_months()
        self.bucket.quota_bytes = sum(len(row.data) for row in self.bucket.find())
        self.configure("keep_last = 1")
        self.assertRegex(self.copy(46, status=1), re.compile("(?=.*removed 1 old copies)(?=.*QuotaExceeded)", re.S))
        self.assertEqual(monthly & set(self.bucket.versions), monthly & last)
        self.bucket.quota_bytes += 50000
        self.copy(47)
        self.assert_restores(self.disk)

    def test_a_missing_or_archived_object_is_sent_again(self):
        self.first_copy()
        pack, index = self.largest("packs/"), self.largest("index/")
        pack.storage_class = "DEEP_ARCHIVE"
        del self.bucket.versions[index.id]
        self.assertIn("has lost or archived 2 files", self.copy(1))
        self.assertEqual(self.asked("put", "packs/") + self.asked("put", "index/"), [pack.key, index.key])
        self.assert_restores(self.disk)

    def test_what_a_verify_finds_damaged_is_sent_again_once(self):
        self.first_copy()
        for day, prefix in enumerate(("packs/", "points/", "index/", "repository.copy"), 1):
            version = self.largest(prefix)
            middle = len(version.data) // 2
            version.data = version.data[:middle] + bytes([version.data[middle] ^ 1]) + version.data[middle + 1:]
            self.assertIn("the bucket has lost 1 files", self.run_backup("verify", "-r", self.name, status=1))
            shutil.rmtree(self.repository / "remotes")
            self.assertIn("sent 1 files", self.copy(day))
            self.run_backup("verify", "-r", self.name)
        self.assertIn("sent 0 files", self.copy(9))

    def test_a_copy_fails_unless_the_bucket_has_each_version_that_it_names(self):
        def misname(request):
            status, headers, body = self.bucket.answer(request)
            return status, {"x-amz-version-id": "1"}, body

        self.first_copy()
        self.take()
        for _ in self.in_turn(1, misname, lambda row: row.operation == "put" and row.key[:4] not in ("lock", "stat")):
            self.assertEqual((self.status, len(self.states())), (1, 1))

    def test_an_error_with_the_status_200_is_no_success(self):
        def busy_once(request):
            is_first = (request.operation, request.key) not in seen and request.key[:4] in ("", "pack")
            seen.add((request.operation, request.key))
            return error(200, "InternalError") if is_first else self.bucket.answer(request)

        seen = set()
        self.first_copy()
        self.copy(60, busy_once)
        self.assertEqual(self.days_locked(self.versions_of(self.states()[-1])), 30)

    def test_a_state_that_only_one_listing_has_loses_no_file(self):
        def hide(request):
            status, headers, body = self.bucket.answer(request)
            if request.operation == "list" and len(self.asked("list", "")) != shown:
                body = re.sub(f"<Version><Key>{state}<.*?</Version>".encode(), b"", body)
            return status, headers, body

        monthly, _ = self.two_months()
        state = self.states()[0]
        for shown in 1, 2:  # A copy that has sent files lists the bucket again before it prunes.
            self.take()
            self.assertIn("listings of the copies differ", self.copy(90 + shown, hide, 1))
            self.assertLessEqual(monthly, set(self.bucket.versions))
        self.copy(93)

    def test_a_copy_from_the_future_is_named_and_displaces_no_other(self):
        self.copy(0)
        self.take()
        self.copy(365)
        real, future = self.states()
        last = self.versions_of(real)
        self.configure("keep_last = 1")
        output = self.copy(50, self.refusing("put"), 1)
        self.assertEqual(self.states(), [real, future])
        self.assertEqual(self.days_locked(last), 30)
        self.assertIn(f"{future} is dated after", output)
        self.assertIn(f"{future} is dated after", self.copy(51))

    def test_the_last_copy_stays_locked_while_listings_are_refused(self):
        def refuse_a_lock_too(request):
            return (self.refusing("list") if request.key == "" else self.refusing("put-lock", "index/"))(request)

        last = self.first_copy()
        self.take()
        self.copy(1, self.refusing("put", "list-"), 1)  # The notes now lack files of the last copy.
        for day in 20, 45:
            self.copy(day, self.refusing("list"), 1)
            self.assertEqual(self.days_locked(last), 30)
        self.assertIn("cannot be locked again", self.copy(60, refuse_a_lock_too, 1))

    def test_an_unreadable_copy_stays_locked_without_a_repository(self):
        last = self.first_copy()
        shutil.rmtree(self.repository)
        output = self.copy(20, self.refusing("get", "list-", 404), 1)
        self.assertEqual(self.days_locked(last), 30)
        self.assertIn(f"{self.states()[0]} cannot be read", output)

    def test_an_unreadable_state_does_not_open_the_bucket_to_another_repository(self):
        last = self.first_copy()
        self.copy(1)
        shutil.rmtree(self.repository)
        self.run_backup("init")
        self.assertIn("another repository", self.copy(20, self.refusing("get", self.states()[1]), 1))
        self.assertEqual(self.days_locked(last), 10)

    def test_a_verify_marks_no_sound_file_because_of_an_unreadable_state(self):
        self.first_copy()
        self.copy(1)
        first, second = self.states()
        pack = self.largest("packs/")
        pack.data = pack.data[:5000] + bytes(100) + pack.data[5100:]
        self.copy(1, self.refusing("get", second), 1, ("verify", "-r", self.name, "--as-of", first))
        self.assertEqual(len(self.bucket.find("damaged-")), 1)

    def test_a_renamed_remote_neither_sends_nor_downloads_a_pack(self):
        self.bucket.has_kms = True
        self.first_copy()
        self.configure(name="cloud")
        self.assertIn("sent 0 files", self.copy(1))
        self.assertEqual(self.asked("get", "packs/"), [])

    def test_without_notes_only_a_version_with_the_right_bytes_is_used(self):
        self.bucket.has_kms = True
        self.first_copy()
        pack = self.largest("packs/")
        pack.data = bytes(len(pack.data))  # The signed state still has the digest of the true bytes.
        shutil.rmtree(self.repository / "remotes")
        self.assertIn("sent 1 files", self.copy(1))
        self.assert_restores(self.disk)

    def downloaded(self):
        """Returns the bytes of packs that the last command has asked for."""
        ranges = [re.findall(r"\d+", row.headers["range"]) for row in self.bucket.log
                  if row.operation == "get" and row.key.startswith("packs/")]
        return sum(int(last) - int(first) + 1 for first, last in ranges)

    def test_a_restore_in_place_downloads_its_blocks_once(self):
        disk = self.take(4 << 20)
        self.copy(0)
        (self.work / "disk").write_bytes(os.urandom(len(disk)))
        output = self.run_backup("restore", "vm", "-r", self.name, "--disk", "vda=disk", "--overwrite")
        self.assertIn("4.0 MiB rewritten", output)
        self.assertTrue((self.work / "disk").read_bytes() == disk)
        self.assertLess(self.downloaded(), 1.3 * len(disk))

    def test_a_restore_that_has_failed_goes_on_with_its_image(self):
        disk = self.take(8 << 20)
        self.copy(0)

        def refuse_after_half(request):
            is_late = request.key.startswith("packs/") and len(self.asked("get", "packs/")) > requests - 2
            return error(403, "ByTheTest") if is_late else self.bucket.answer(request)

        self.assert_restores(disk)
        requests = len(self.asked("get", "packs/"))
        for form in "raw", "qcow2":
            restore = ("restore", "vm", "-r", self.name, "--disk", f"vda=new.{form}", "--format", form)
            self.assertIn("is left as", self.copy(0, refuse_after_half, 1, restore))
            self.run_backup(*restore)
            self.assertLess(self.downloaded(), len(disk) / 2)
            subprocess.run(["qemu-img", "compare", "-q", "-F", form, "-f", "raw", "disk", f"new.{form}"],
                           cwd=self.work, check=True)

    def read_continue_and_prune(self, commit):
        """The sample has a repository, its disk, and the versions that the release has stored on the day 0."""
        shutil.rmtree(self.repository)
        samples = pathlib.Path(__file__).with_name("bucket.tar.xz")
        subprocess.run(["tar", "-xf", samples, "-C", self.work, "--strip-components=1", commit], check=True)
        for row in json.loads((self.work / "versions.json").read_text()):
            self.bucket.versions[row["id"]] = Version(**{**row, "data": bytes.fromhex(row["data"])})
        self.bucket.numbers = itertools.count(5000)
        old_disk, [old_state] = (self.work / "disk").read_bytes(), self.states()
        self.bucket.day = first_day = (self.bucket.find("state-")[0].time_s - time.time()) / DAY_S + 1
        self.assert_restores(old_disk)
        self.configure("keep_last = 1")
        self.copy(first_day)
        self.assertEqual(self.asked("put", "packs/"), [])
        disk = self.take()
        self.copy(first_day + 1)
        self.assert_restores(old_disk, "--as-of", "-".join(old_state.split("-")[:2]))
        self.copy(first_day + 50)
        self.assertNotIn(old_state, self.states())
        self.assert_restores(disk)

    def test_a_copy_of_release_0_3_is_read_continued_and_pruned(self):
        self.read_continue_and_prune("c25928d1")

    def test_a_copy_of_release_0_4_is_read_continued_and_pruned(self):
        self.read_continue_and_prune("8e445f3b")

    def restore(self, fault, *options, status=0):
        """Returns the output and the restored bytes."""
        back = self.work / "back"
        for path in self.work.glob("back*"):
            if path.name != "backup.conf":
                path.unlink()
        output = self.copy(0, fault, status, ("restore", "vm", "-r", self.name, "--disk", "vda=back", *options))
        return output, back.read_bytes() if back.exists() else None

    def test_one_wrong_byte_in_any_download_of_a_restore_is_no_damage(self):
        def garble(request):
            status, headers, body = self.bucket.answer(request)
            if request.key == key and len(self.asked("get", key)) == 1:
                at = len(body) * eighths // 8
                body = body[:at] + bytes([body[at] ^ 1]) + body[at + 1:]
            return status, headers, body

        self.copy(0)
        self.assert_restores(self.disk)
        for key in set(self.asked("get", "")):
            for eighths in range(8) if key.startswith("index/") else (4,):
                with self.subTest(key=key, eighths=eighths):
                    self.assertTrue(self.restore(garble, "--salvage")[1] == self.disk)

    def test_wrong_entries_in_a_download_of_a_large_index_lose_no_block(self):
        def garble(request):
            status, headers, body = self.bucket.answer(request)
            if request.key == index.key and len(body) >= 16384:  # Only the cache fetches so much.
                first = int(re.findall(r"\d+", request.headers["range"])[0])
                body = spoiled[first:first + len(body)]
            return status, headers, body

        shutil.rmtree(self.repository)
        self.run_backup("init", "--block-size", "4K")
        (self.work / "disk").write_bytes(b"".join(b"%8d" % number * 512 for number in range(33000)))
        self.run_backup("take", "other", "--image", "vda=raw:disk")
        disk = self.take(8192)
        self.copy(0)
        index = self.largest("index/")
        spoiled = index.data[:-33000 * 44] + bytes(33000 * 44 - 8) + index.data[-8:]
        self.assertTrue(self.restore(garble, "--salvage")[1] == disk)

    def test_a_copy_that_is_dated_in_the_future_is_read_only_by_name_or_for_lack_of_another(self):
        self.copy(365)
        [future] = self.states()
        self.bucket.day = 0
        self.assert_restores(self.disk)
        disk = self.take()
        self.copy(0)
        output, restored = self.restore(None)
        self.assertTrue(restored == disk)
        self.assertIn("after the server's present time", output)
        self.assert_restores(self.disk, "--as-of", future)

    def test_a_range_that_the_server_cannot_read_is_damaged_and_sent_again(self):
        def rot(request):
            """MinIO sends what lies before the rotten part of its file, or an error if that is nothing."""
            status, headers, body = self.bucket.answer(request)
            if request.operation != "get" or request.query["versionId"] != pack.id:
                return status, headers, body
            first, last = map(int, re.findall(r"\d+", request.headers["range"]))
            if first >= 310000 or last < 300000:
                return status, headers, body
            if first >= 300000:
                return error(503, "SlowDownRead")
            return status, {"content-length": len(body)}, body[:300000 - first]

        disk = self.take(800000)
        self.copy(0)
        pack = self.largest("packs/")
        output, restored = self.restore(rot, "--salvage", status=1)
        self.assertEqual(re.findall(r"lost: (\d+) bytes", output), ["65536"])
        self.assertLessEqual(sum(a != b for a, b in zip(disk, restored)), 65536)
        self.assertIn("the bucket has lost 1 files", self.copy(0, rot, 1, ("verify", "-r", self.name)))
        self.assertIn("sent 1 files", self.copy(0, rot))
        self.assertTrue(self.restore(rot)[1] == disk)

    def test_a_server_that_can_read_nothing_or_one_pack_not_for_a_while_has_no_damage(self):
        def fail(request):
            tries = [row for row in self.bucket.log
                     if row.key == pack.key and row.headers["range"] not in ("bytes=0-0", "bytes=-1")]
            is_down = 0 < len(tries) <= 5 and request.key.startswith(prefix)
            return error(503, "SlowDownRead") if is_down else self.bucket.answer(request)

        self.copy(0)
        pack = self.largest("packs/")
        for prefix in "", pack.key:
            output, restored = self.restore(fail, "--salvage")
            self.assertTrue(restored == self.disk)
            self.assertNotIn("cannot read", output)

    def test_a_listing_with_a_past_date_hides_no_copy(self):
        def misdate(request):
            status, headers, body = self.bucket.answer(request)
            date = email.utils.formatdate(time.time() - 2 * DAY_S, usegmt=True)
            return status, {**headers, "date": date} if request.operation == "list" else headers, body

        self.copy(-3)
        disk = self.take()
        self.copy(0)
        self.assertTrue(self.restore(misdate)[1] == disk)

    def test_what_a_verify_finds_archived_is_sent_again_and_is_not_salvaged_as_zeros(self):
        def archive(request):
            is_archived = request.operation == "get" and request.query["versionId"] in archived
            return error(403, "InvalidObjectState") if is_archived else self.bucket.answer(request)

        self.copy(0)
        for prefixes in ("packs/",), ("packs/", "index/"):
            needed = self.versions_of(max(self.bucket.find("state-"), key=lambda row: row.time_s).key)
            archived = {name for name in needed if self.bucket.versions[name].key.startswith(prefixes)}
            output, restored = self.restore(archive, "--salvage", status=1)
            self.assertIn("InvalidObjectState", output)
            self.assertIsNone(restored)
            self.assertIn(f"has lost {len(archived)} files", self.copy(0, archive, 1, ("verify", "-r", self.name)))
            self.copy(0, archive)
            self.assertTrue(self.restore(archive)[1] == self.disk)

    def test_only_a_refusal_for_a_lost_version_is_salvaged(self):
        def amazon(request):
            answer = self.bucket.answer(request)
            return error(403, "AccessDenied") if answer[0] == 404 else answer

        def without_listings(request):
            is_refused = request.operation == "list" and request.key == lost.key
            return error(403, "AccessDenied") if is_refused else amazon(request)

        disk = self.take(3 << 20)
        self.copy(0)
        lost = self.largest("packs/")
        self.assertIsNone(self.restore(self.refusing("get", lost.key), "--salvage", status=1)[1])
        del self.bucket.versions[lost.id]
        self.assertIsNone(self.restore(without_listings, "--salvage", status=1)[1])
        restored = self.restore(amazon, "--salvage", status=1)[1]
        is_whole = [restored[at:at + 4096] == disk[at:at + 4096] for at in range(0, len(disk), 4096)]
        self.assertEqual(set(is_whole), {False, True})

    def test_a_redirection_names_the_region_or_the_endpoint(self):
        body = b"<Error><Code>PermanentRedirect</Code><Endpoint>bucket.s3.example.org</Endpoint></Error>"
        self.assertIn("is at bucket.s3.example.org", self.copy(0, lambda request: (301, {}, body), 1))
        headers = {"X-Amz-Bucket-Region": "eu-west-1"}
        self.assertIn("in the region eu-west-1, which", self.copy(0, lambda request: (301, headers, body), 1))

    def test_copies_keep_to_the_limit_for_locks_that_the_manual_gives(self):
        def policy(request):
            if request.operation not in ("put", "put-lock"):
                return self.bucket.answer(request)
            date = request.headers.get("x-amz-object-lock-retain-until-date") or \
                re.search("Date>([^<]*)", request.body.decode())[1]
            is_denied = parse_time(date) > self.bucket.now_s() + 41 * DAY_S
            return error(403, "AccessDenied") if is_denied else self.bucket.answer(request)

        for day in 0, 25:
            self.copy(day, policy)
            self.assertEqual(self.days_locked(self.versions_of(self.states()[-1])), 30)

    def test_one_wrong_date_changes_no_lock(self):
        def misdate(request):
            status, headers, body = self.bucket.answer(request)
            date = email.utils.formatdate(self.bucket.now_s() + 3650 * DAY_S, usegmt=True)
            return status, {**headers, "date": date}, body

        self.first_copy()
        self.take()
        for _ in self.in_turn(3, misdate, lambda request: len(self.bucket.log) > 1):
            self.assertEqual(self.status, 0)
            ends = [row.until_s for row in self.bucket.find() if row.mode == "COMPLIANCE"]
            self.assertLess(max(ends), self.bucket.now_s() + 41 * DAY_S)


unittest.main()
