"""What a node sees of failing, full, slow and corrupted disks, and of the faults of a shared store."""

import os
from errno import EDQUOT, EIO, ENOSPC

from fixture import NEW, OLD, PAGE, ClusterTest, wait_for

PUNCH_HOLE = 3


class Disk(ClusterTest):
    def fail_sync(self, *call):
        with self.fault("disk-error-sync", chance=1):
            self.assert_fails(EIO, *call)

    def test_each_open_descriptor_reports_a_failed_writeback_once(self):
        writer, unrelated = self.file("f", OLD), self.file("g")
        first, reader, synchronous = (self.node.open("f", flags) for flags in (os.O_RDWR, 0, os.O_RDWR | os.O_DSYNC))
        self.node.put(writer, NEW, 0)
        self.fail_sync("fsync", first)
        for fd in (self.node.dup(first), self.node.open("f", os.O_RDWR), unrelated):
            self.node.fsync(fd)
        calls = [("fdatasync", writer), ("fsync", reader), ("put", synchronous, NEW, PAGE)]
        if self.intercepts_sync():
            calls.append(("c", "syncfs", unrelated))
        for name, *arguments in calls:
            self.assert_fails(EIO, name, *arguments)
            getattr(self.node, name)(*arguments)
        self.lose_power()
        self.assertEqual(self.node.get("f"), OLD + NEW)

    def test_a_new_descriptor_reports_a_failure_that_no_other_has(self):
        if self.intercepts_sync():
            self.node.put(self.file("f", OLD), NEW, 0)
            with self.fault("disk-error-sync", chance=1):
                self.node.sync()
            self.kill()
            self.assert_fails(EIO, "fsync", self.node.open("f", os.O_RDWR))
            self.node.fsync(self.node.open("f", os.O_RDWR))
            self.assertEqual(self.node.get("f", os.O_DIRECT), OLD)

    def test_only_the_cache_has_the_data_of_a_failed_sync(self):
        cases = {"page": (OLD, NEW, 0), "part": (OLD, b"new", 600), "append": (b"old", b"new", 3), "long": (b"o", NEW * 2, 1)}
        for name, (old, data, offset) in cases.items():
            self.node.put(fd := self.file(name, old), data, offset)
            self.fail_sync("fdatasync", fd)
        self.kill()
        for name, (old, data, offset) in cases.items():
            cached = old[:offset] + data + old[offset + len(data):]
            durable = old.ljust(len(cached), b"\0")
            self.assertEqual(self.node.get(name, os.O_DIRECT), durable)
            self.assertEqual(self.node.get(name), cached)
            self.node.posix_fadvise(self.node.open(name, 0), 0, 0, os.POSIX_FADV_DONTNEED)
            self.assertEqual(self.node.get(name), durable)

    def test_the_data_of_a_failed_sync_survives_only_if_it_is_written_again(self):
        self.node.put(fd := self.file("f", OLD * 16), NEW * 16, 0)
        self.fail_sync("fsync", fd)
        self.node.put(fd, NEW, 0)
        self.node.fsync(fd)
        self.lose_power(keeps=2)
        self.assertEqual(self.node.get("f"), NEW + OLD * 15)

    def test_a_failed_synchronous_write_loses_only_its_own_pages(self):
        for flags in (0, os.O_DIRECT):
            self.node.put(fd := self.file("f", OLD * 2, flags), NEW, PAGE)
            self.fail_sync("put", fd, NEW, 0, os.RWF_DSYNC)
            self.node.fsync(fd)
            self.assertEqual(self.node.get("f", os.O_DIRECT), OLD + NEW)

    def test_a_sync_after_a_failed_write_from_a_mapping_covers_all(self):
        fd = self.file("f", OLD * 3)
        self.node.put(fd, NEW, 2 * PAGE)
        with self.fault("disk-error-write", chance=1):
            self.assert_fails(EIO, "put_mapped", self.node.open("f", os.O_RDWR), NEW, 0, 4)
        self.assert_fails(EIO, "put", fd, NEW, PAGE, os.RWF_DSYNC)
        self.node.fdatasync(fd)
        self.lose_power()
        self.assertEqual(self.node.get("f"), OLD + NEW * 2)

    def test_a_refused_write_changes_nothing(self):
        for fault, numbers, number in (("disk-error-write", {"chance": 1}, EIO), ("disk-full-one", {"for_all": 1}, ENOSPC)):
            fd = self.file("f", OLD * 2)
            with self.fault(fault, **numbers):
                if number == ENOSPC:
                    self.assertEqual(self.node.pwrite(fd, OLD * 2, 0), PAGE)  # A full disk first makes one short write.
                for data, offset in ((b"not cached", 9), (b"cached", 9), (NEW + b"more", 0)):
                    self.assert_fails(number, "put", fd, data, offset)
                    wait_for(lambda: self.node.pread(fd, 2 * PAGE, 0) == OLD * 2)  # A busy machine drops the pages late.

    def test_even_cached_reads_fail(self):
        self.file("f", OLD)
        self.assertEqual(self.node.get("f"), OLD)
        with self.fault("disk-error-read", chance=1):
            self.assert_fails(EIO, "get", "f")
        self.assertEqual(self.node.get("f"), OLD)

    def errors(self, fd, count):
        numbers = []
        for _ in range(count):
            try:
                self.node.put(fd, NEW, 0)
            except OSError as error:
                numbers.append(error.errno)
        return numbers

    def test_a_share_of_the_calls_or_a_single_one_fails(self):
        fd = self.file("f", OLD)
        with self.fault("disk-error-write", chance=0.25, draw=1):
            self.assertAlmostEqual(len(self.errors(fd, 400)), 100, delta=35)
        with self.fault("disk-error-once", errno=EDQUOT):
            self.assertEqual(wait_for(lambda: self.errors(fd, 1)) + self.errors(fd, 100), [EDQUOT])

    def test_a_full_disk_refuses_only_what_needs_space(self):
        for fault, number in (("disk-full-one", ENOSPC), ("disk-quota-one", EDQUOT)):
            fd = self.file("f", OLD)
            self.node.posix_fallocate(fd, 2 * PAGE, 3 * PAGE)
            with self.fault(fault, for_all=0):
                self.assertEqual(self.node.statvfs(".").f_bavail == 0, number == ENOSPC)
                self.assert_fails(number, "mkdir", "new")
                self.node.put(fd, NEW, 0)
                self.node.put(fd, NEW, 2 * PAGE)
                self.node.c("fallocate", fd, PUNCH_HOLE, 3 * PAGE, PAGE)
                self.node.ftruncate(fd, 4 * PAGE)
                for page in (1, 3, 4):
                    self.assert_fails(number, "put", fd, NEW, page * PAGE)
            with self.fault(fault, for_all=1):
                self.assert_fails(number, "put", fd, NEW, 0)
            self.node.put(fd, NEW, 4 * PAGE)

    def test_a_power_loss_undoes_only_an_unsynced_reservation(self):
        self.node.posix_fallocate(fd := self.file("f"), 0, PAGE)
        self.node.fsync(fd)
        self.node.posix_fallocate(fd, PAGE, PAGE)
        self.lose_power()
        with self.fault("disk-full-one", for_all=0):
            self.node.put(fd := self.node.open("f", os.O_RDWR), NEW, 0)
            self.assert_fails(ENOSPC, "put", fd, NEW, PAGE)

    def test_a_slow_disk_delays_every_kind_of_sync(self):
        fd, direct = self.file("f", OLD), self.file("g", OLD, os.O_DIRECT)
        calls = [("fsync", fd), ("fsync", self.node.open(".", 0)), ("put_mapped", fd, NEW, 0, 4)]
        calls += [(call, each, NEW, 0, os.RWF_DSYNC) for call in self.interfaces() for each in (fd, direct)]
        calls += [("sync",)] * self.intercepts_sync()
        with self.fault("disk-slow-one", delay_ms=50):
            for call in calls:
                self.assertGreaterEqual(self.node.seconds(*call), 0.05, call[0])

    def test_corruption_flips_a_bit_or_cuts_a_file_until_the_heal(self):
        self.node.mkdir("rot")
        self.file("rot/zeros", bytes(PAGE))
        for cut in (0, 1):
            self.file("rot/f", OLD * 2)
            with self.fault("disk-rot-one", cut=cut):
                content = self.thread().get("rot/f")
                self.assertEqual(sum((byte ^ OLD[0]).bit_count() for byte in content), 1 - cut)
                self.assertIn(2 * PAGE - len(content), range(1, 4097) if cut else [0])
                self.thread().rename("rot/f", "moved")
            self.assertEqual(self.node.get("moved"), OLD * 2)
        self.file("rot/f", OLD)
        with self.fault("disk-rot-one", cut=0):
            self.thread().put(self.thread().open("rot/f", os.O_RDWR), NEW, 0)
        self.assertEqual(self.node.get("rot/f"), NEW)


class Store(ClusterTest):
    def setUp(self):
        super().setUp()
        self.other = self.thread("n2")
        self.shared = self.node.getenv("SHARED")
        self.path = self.shared + "/f"
        self.fd = self.file(self.path, b"old")

    def test_it_never_loses_power(self):
        self.node.put(self.fd, b"new", 0)
        self.start("disk-power-loss-all", keeps=0)
        self.heal()
        self.assertEqual(self.thread("n2").shell("cat $SHARED/f"), "new")

    def test_writes_fail(self):
        with self.fault("store-error-all", chance=1):
            self.assert_fails(EIO, "put", self.fd, b"new", 0)
            self.assertEqual(self.node.get(self.path), b"old")
        with self.fault("store-full"):
            self.assert_fails(ENOSPC, "put", self.fd, b"new", 3)
            self.assert_fails(ENOSPC, "mkdir", self.shared + "/new")
        self.node.put(self.fd, b"new", 3)

    def test_reads_listings_and_syncs_are_slow(self):
        with self.fault("store-slow-all", delay_ms=50):
            for call in (("get", self.path), ("listdir", self.shared), ("fsync", self.fd),
                         ("put", self.fd, b"new", 0, os.RWF_DSYNC)):
                self.assertGreaterEqual(self.node.seconds(*call), 0.05, call[0])

    def test_it_hangs_for_one_node_until_the_heal(self):
        reader = self.thread()
        with self.fault("store-hang-one"):
            reader.begin("get", self.path)
            self.other.shell("printf new >$SHARED/f")
            self.assertFalse(reader.connection.poll(0.1))
        self.assertEqual(reader.result(), b"new")

    def test_names_and_attributes_are_stale_but_contents_are_not(self):
        def look():
            return (self.node.get(self.shared + "/late"), "late" in self.node.listdir(self.shared),
                    self.node.stat(self.path).st_size)

        with self.fault("store-late-one", late_ms=3000):
            look()
            self.other.shell("touch $SHARED/late; printf longer >$SHARED/f")
            self.assertEqual(look(), (None, False, 3))
            self.assertEqual(self.node.pread(self.fd, 9, 0), b"longer")
        wait_for(lambda: look() == (b"", True, 6))
