"""What a node sees after a power loss."""

import os
import re
from os import O_DIRECT, O_DSYNC, O_SYNC, RWF_DSYNC, RWF_SYNC

from fixture import NEW, OLD, PAGE, ClusterTest, wait_for

MS_ASYNC, MS_SYNC = 1, 4
RECORD = NEW * 16
BOOT_ID = "/proc/sys/kernel/random/boot_id"


def sectors(content):
    """Returns one letter for each sector, which must not be mixed."""
    letters = content[::512]
    assert content == b"".join(bytes([letter]) * 512 for letter in letters)
    return letters.replace(b"\0", b"0").decode()


class Data(ClusterTest):
    def synchronous_writes(self):
        return [(call, opened | direct, flags) for call in self.interfaces() for direct in (0, O_DIRECT)
                for opened, flags in ((O_DSYNC, 0), (O_SYNC, 0), (0, RWF_DSYNC), (0, RWF_SYNC))]

    def test_a_kill_loses_nothing_and_a_power_loss_only_the_data_of_its_target(self):
        other = self.thread("n2")
        other.shell("printf new >f")
        self.node.put(self.file("f", OLD), NEW, 0)
        self.kill()
        self.assertEqual(self.node.get("f"), NEW)
        evidence = self.lose_power()
        self.assertEqual([evidence[name] for name in ("bytes_lost", "names_lost", "writes_torn", "syncs_torn")], [PAGE, 0, 0, 0])
        self.assertEqual((self.node.get("f"), other.get("f")), (OLD, b"new"))

    def test_only_syncs_make_data_durable(self):
        syncs = ["fsync", "fdatasync", *self.interfaces()[1:]]
        for call in (*syncs, "close"):
            self.node.put(fd := self.file(call, OLD), NEW, 0)
            getattr(self.node, call)(fd)
        self.node.put(fd := self.file("range", OLD), NEW, 0)
        self.node.c("sync_file_range", fd, 0, 0, 7)
        self.node.put(self.file("direct", OLD, O_DIRECT), NEW, 0)
        self.node.put_mapped(self.file("msync", OLD), NEW, 0, MS_SYNC)
        self.node.put_mapped(self.file("async", OLD), NEW, 0, MS_ASYNC)
        self.lose_power()
        self.assertEqual({name for name in self.node.listdir() if self.node.get(name) == NEW}, {*syncs, "msync"})

    def test_sync_and_syncfs_cover_data_and_names(self):
        for call in ("sync", "sync -f .") if self.intercepts_sync() else ():
            self.node.shell(f"printf kept >'{call}'; {call}; printf lost >>'{call}'")
            self.lose_power()
            self.assertEqual(self.node.get(call), b"kept")

    def test_a_synchronous_write_covers_only_its_pages_and_a_sync_after_it_covers_all(self):
        expected = {}
        for call, opened, flags in self.synchronous_writes():
            for then in ("fstat", "fsync", "fdatasync", *self.interfaces()[1:]):
                name = f"{call}-{opened:o}-{flags}-{then}"
                fd = self.file(name, OLD * 3, opened)
                self.node.put(plain := self.node.open(name, os.O_RDWR), NEW * 4, 0)
                getattr(self.node, call)(fd, NEW, PAGE, flags)
                getattr(self.node, then)(fd)
                self.node.close(plain)
                expected[name] = sectors(OLD + NEW + OLD if then == "fstat" else NEW * 4)
        self.lose_power()
        self.assertEqual({name: sectors(self.node.get(name)) for name in expected}, expected)

    def test_a_synchronous_append_of_several_requests_is_durable(self):
        for name, flags in (("buffered", 0), ("direct", O_DIRECT)):
            fd = self.file(name, flags=O_DSYNC | os.O_APPEND | flags)
            self.node.put(self.node.open(name, os.O_RDWR), OLD + OLD[:512], 0)
            self.node.put(fd, NEW * 700, 0)
        self.lose_power()
        for name in ("buffered", "direct"):
            self.assertEqual(sectors(self.node.get(name)), sectors(bytes(PAGE) + OLD[:512] + NEW * 700))

    def test_a_sync_amid_the_synchronous_writes_of_other_threads_covers_all(self):
        writers = [self.thread() for _ in range(3)]
        for i in range(20):
            fd = self.file(str(i), OLD * 2, O_DIRECT * (i % 2))
            self.node.put(fd, NEW, PAGE)
            for writer in writers * 5:
                writer.begin("put", fd, NEW, 0, RWF_DSYNC)
            self.node.fdatasync(fd)
            for writer in writers * 5:
                writer.result()
        self.lose_power()
        self.assertEqual({self.node.get(str(i)) for i in range(20)}, {NEW * 2})

    def test_a_large_overwrite_is_written_back_without_a_sync(self):
        self.node.shell("yes o | head -c 34M | dd of=f bs=1M conv=fsync; yes n | head -c 34M | dd of=f bs=1M conv=notrunc")
        self.lose_power()
        self.assertEqual(self.node.shell("uniq f"), "n\no\n")

    def test_keeps_selects_a_prefix_or_any_sectors(self):
        for keeps, pattern in ((1, "^n+o+$"), (2, "no+n")):
            self.node.put(self.file("f", OLD * 16), RECORD, 0)
            evidence = self.lose_power(keeps)
            self.assertRegex(sectors(self.node.get("f")), pattern)
            self.assertEqual((evidence["writes_torn"], evidence["syncs_torn"]), (1, 0))

    def test_a_write_does_not_count_as_torn_unless_the_node_can_see_that(self):
        small, same, unnamed = self.file("small"), self.file("same", RECORD), self.file("unnamed")
        self.node.unlink("unnamed")
        self.sync_directory()
        for offset in range(0, len(RECORD), 512):
            self.node.put(small, NEW[:512], offset)
        self.node.put(same, b"x" + RECORD[1:], 0)
        self.node.put(unnamed, RECORD, 0)
        self.assertEqual(self.lose_power(keeps=2)["writes_torn"], 0)
        self.assertRegex(sectors(self.node.get("small")), "n0+n")

    def tear(self, calls):
        """Cuts the power while one thread for each file is in its call, and expects all files to be torn."""
        self.start("disk-slow-one", delay_ms=60000)
        threads = [self.thread() for _ in calls]
        for thread, call in zip(threads, calls.values()):
            thread.begin(*call)
        # Outside the sandbox, the data directory shows what has reached the disk.
        data = self.top / "store/cluster/nodes/n1/data"
        wait_for(lambda: all((data / name).read_bytes() == RECORD for name in calls))
        evidence = self.lose_power(keeps=2)
        for name, thread in zip(calls, threads):
            self.assertRaises(EOFError, thread.result)
            self.assertRegex(sectors(self.node.get(name)), "n[o0]+n", name)
        self.assertEqual(evidence["syncs_torn"], len(calls))

    def test_a_write_is_torn_during_a_sync_of_its_file(self):
        calls = {call: (call, self.file(call)) for call in ("fsync", "fdatasync", *self.interfaces()[1:])}
        for _, fd in calls.values():
            self.node.put(fd, RECORD, 0)
        self.tear(calls | {"msync": ("put_mapped", self.file("msync", OLD * 16), RECORD, 0, MS_SYNC)})

    def test_a_write_is_torn_during_a_sync_of_the_disk(self):
        for call in ("sync", "syncfs") if self.intercepts_sync() else ():
            self.node.put(fd := self.file(call), RECORD, 0)
            self.tear({call: ("c", call, fd)})

    def test_a_synchronous_write_is_torn(self):
        for content, opened, flags in ((b"", O_SYNC, 0), (OLD * 16, 0, RWF_DSYNC)):
            self.tear({f"{call}{direct}": (call, self.file(f"{call}{direct}", content, opened | direct), RECORD, 0, flags)
                       for call in self.interfaces() for direct in (0, O_DIRECT)})


class Journal(ClusterTest):
    commits_all = True

    def test_names_attributes_and_sizes_need_a_sync(self):
        for is_synced in (False, True):
            fd, _ = self.file("old", OLD), self.file("removed")
            self.node.shell("mv old new; rm removed; mkdir dir; ln -s new link; chmod 600 new; truncate -s 1 new")
            self.node.setxattr(fd, "user.tag", b"x")
            if is_synced:
                self.node.fsync(fd)
                self.sync_directory()
            self.lose_power()
            names = sorted(self.node.listdir())
            self.assertEqual(names, ["dir", "link", "new"] if is_synced else ["old", "removed"])
            name = "new" if is_synced else "old"
            self.assertEqual(self.node.get(name), b"o" if is_synced else OLD)
            self.assertEqual("user.tag" in self.node.listxattr(name), is_synced)
            self.assertEqual(self.node.stat(name).st_mode & 0o777, 0o600)

    def test_which_syncs_of_another_file_commit_a_name(self):
        for call, offset, commits in (("fdatasync", 0, False), ("fsync", 0, True), ("fdatasync", PAGE, True)):
            fd = self.file("log", OLD)
            self.node.shell(f"printf lost >{call}{offset}")
            self.node.put(fd, NEW, offset)
            getattr(self.node, call)(fd)
            self.lose_power()
            self.assertEqual(self.node.get(f"{call}{offset}"), b"" if commits and self.commits_all else None)

    def test_names_survive_in_order(self):
        self.sync_directory()
        self.node.shell("touch $(seq 100 199)")
        self.lose_power(keeps=1)
        names = sorted(map(int, self.node.listdir()))
        self.assertTrue(0 < len(names) < 100)
        self.assertEqual(names, list(range(100, 100 + len(names))))

    def test_a_power_loss_is_a_reboot_and_a_kill_is_not(self):
        other, name = self.thread("n2"), self.top.name
        for node in (self.node, other):
            node.shell(f"mkdir /dev/shm/{name}; echo shm >/dev/shm/{name}/f; echo tmp >/tmp/{name}")
        look = f"cat {BOOT_ID} /dev/shm/{name}/f /tmp/{name}"
        nest = "unshare --user --map-root-user --pid --fork --mount-proc echo works"
        seen, seen_by_other = [self.node.shell(look)], other.shell(look)
        self.assertEqual(seen[0].split()[1:], ["shm", "tmp"])
        for _ in range(2):
            self.kill()
            self.assertEqual(self.node.shell(look), seen[-1])
            self.lose_power()
            seen.append(self.node.shell(look))
            self.assertTrue(re.fullmatch(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\ntmp\n", seen[-1]), seen)
        self.assertEqual(len({text.split()[0] for text in seen}), 3)
        self.assertEqual(other.shell(look), seen_by_other)
        self.assertEqual(self.node.shell(nest), other.shell(nest))


class PosixInOneProcess(Journal):
    keys = "disk posix\nprocesses one"
    commits_all = False
