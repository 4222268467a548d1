/* Tests fork_allocator.c, in builds with AddressSanitizer.
 *
 * The deadlock needs a rare timing, but its precondition does not: the runner's child enters the sanitizer's
 * allocator. This program ends such a child, and Criterion then fails because it cannot start the case. */
#include <criterion/criterion.h>
#include <criterion/hooks.h>
#include <sanitizer/asan_interface.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

/* gcc does not install the header that declares this. It returns 0 on failure. */
int __sanitizer_install_malloc_and_free_hooks(void (*on_malloc)(const volatile void *, size_t),
                                              void (*on_free)(const volatile void *));

static pid_t runner;

static void require_runner(void) {
  static const char message[] = "the runner's child used the sanitizer's allocator before exec\n";
  if (getpid() == runner)
    return;
  /* stdio could allocate, which would call this function again. */
  if (write(STDERR_FILENO, message, sizeof message - 1) < 0)
    abort();
  _exit(1);
}

static void on_malloc(const volatile void *memory, size_t size) {
  (void)memory;
  (void)size;
  require_runner();
}

static void on_free(const volatile void *memory) {
  (void)memory;
  require_runner();
}

ReportHook(PRE_ALL)(struct criterion_test_set *tests) {
  (void)tests;
  runner = getpid();
  if (!__sanitizer_install_malloc_and_free_hooks(on_malloc, on_free))
    abort();
}

/* Returns whether the sanitizer guards the end of a new block, and the whole block once it is freed. */
static bool is_heap_checked(void) {
  enum { SIZE = 24 };
  char *const block = malloc(SIZE);
  char *volatile const address = block; /* hides the deliberate use after free from the compiler */
  const bool is_end_guarded = __asan_address_is_poisoned(address + SIZE);
  free(block);
  /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the query does not read the block. */
  return is_end_guarded && __asan_address_is_poisoned(address);
}

Test(fork_allocator, a_case_starts_without_the_sanitizers_allocator_and_then_uses_it) {
  cr_assert(is_heap_checked());
}

Test(fork_allocator, the_child_of_a_case_uses_the_sanitizers_allocator) {
  const pid_t child = fork();
  cr_assert_geq(child, 0);
  if (child == 0)
    _exit(is_heap_checked() ? 0 : 1);
  int status;
  cr_assert_eq(waitpid(child, &status, 0), child);
  cr_assert_eq(status, 0);
}
