/* fork_allocator.c: linked into every Criterion test under AddressSanitizer, so that starting a case cannot
 * deadlock.
 *
 * Criterion's runner forks for each case while it has other threads: one that carries messages, one that
 * reaps the previous case, and one for timeouts. The child calls malloc() before it calls exec. That is safe
 * with glibc, whose fork() acquires the allocator's locks first. The sanitizers of gcc 12 and clang 14 do
 * not, so a lock that another thread held at the fork stays locked in the child forever.
 *
 * The runner's children therefore allocate from glibc until exec. All other calls, including those of the
 * cases and of their children, go to the sanitizer. */
#include <criterion/criterion.h>
#include <criterion/hooks.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

void *__libc_malloc(size_t size);
void *__interceptor_malloc(size_t size);
void __interceptor_free(void *memory);

static bool is_child_of_runner;

static void mark_child(void) {
  is_child_of_runner = true;
}

/* Only the runner calls report hooks, and exec drops the handler. */
ReportHook(PRE_ALL)(struct criterion_test_set *tests) {
  (void)tests;
  if (pthread_atfork(NULL, NULL, mark_child) != 0) {
    fputs("cannot register the runner's fork handler\n", stderr);
    abort();
  }
}

void *malloc(size_t size) {
  if (is_child_of_runner)
    return __libc_malloc(size);
  return __interceptor_malloc(size);
}

void free(void *memory) {
  /* The block may come from either allocator, and exec is about to release both heaps. */
  if (is_child_of_runner)
    return;
  __interceptor_free(memory);
}
