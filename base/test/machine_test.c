/* Tests the limits of both versions of cgroups, on a copy of their files. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/base.h"
#include "base/test/scratch_directory.h"

static void save(const char *path, const char *text) {
  FILE *file = fopen(path, "w");
  cr_assert(file && fputs(text, file) >= 0 && fclose(file) == 0);
}

static uint64_t limit_of(const char *membership) {
  save("self", membership);
  return cgroup_memory_limit("self", ".");
}

Test(machine, the_least_limit_of_a_cgroup_and_its_ancestors_counts) {
  char *directory = scratch_directory_make();
  cr_assert_eq(chdir(directory), 0);
  cr_assert(mkdir("a", 0700) == 0 && mkdir("a/b", 0700) == 0 && mkdir("memory", 0700) == 0);
  save("a/b/memory.max", "max\n");
  cr_assert_eq(limit_of("0::/a/b\n"), UINT64_MAX);
  save("a/memory.max", "5000\n");
  save("memory.max", "7000\n");
  save("memory/memory.limit_in_bytes", "3000\n");
  cr_assert_eq(limit_of("0::/a/b\n"), 5000);
  cr_assert_eq(limit_of("0::/\n"), 7000);
  cr_assert_eq(limit_of("5:cpu:/a\n4:memory:/docker/1\n0::/a\n"), 3000);
  cr_assert_eq(cgroup_memory_limit("absent", "."), UINT64_MAX);
  cr_assert_eq(mkdir("cpu", 0700), 0);
  save("a/b/cpu.max", "max 100000\n");
  save("cpu/cpu.cfs_quota_us", "-1\n");
  save("cpu/cpu.cfs_period_us", "100000\n");
  save("self", "5:cpu,cpuacct:/\n0::/a/b\n");
  cr_assert_gt(cgroup_processor_limit("self", "."), 1e9);
  save("a/cpu.max", "250000 100000\n");
  cr_assert_float_eq(cgroup_processor_limit("self", "."), 2.5, 1e-9);
  save("cpu/cpu.cfs_quota_us", "50000\n");
  cr_assert_float_eq(cgroup_processor_limit("self", "."), 0.5, 1e-9);
  cr_assert_eq(scratch_directory_remove(directory), 0);
}
