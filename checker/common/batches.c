#include "checker/common/batches.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/bytes.h"

static void *work(void *context) {
  struct batches *batches = context;
  while (true) {
    const uint32_t index = atomic_fetch_add(&batches->next, 1);
    if (index >= batches->count || index > atomic_load(&batches->first_failed))
      return NULL;
    if (batches->run(batches->context, index))
      continue;
    uint32_t first = atomic_load(&batches->first_failed);
    while (index < first && !atomic_compare_exchange_weak(&batches->first_failed, &first, index))
      continue;
  }
}

void batches_run(struct batches *batches, uint32_t threads) {
  atomic_store(&batches->next, 0);
  atomic_store(&batches->first_failed, UINT32_MAX);
  pthread_t *others = xmalloc((threads + (size_t)1) * sizeof *others);
  uint32_t running = 0;
  while (running + 1 < threads && pthread_create(&others[running], NULL, work, batches) == 0)
    running++;
  work(batches);
  while (running > 0)
    pthread_join(others[--running], NULL);
  free(others);
}
