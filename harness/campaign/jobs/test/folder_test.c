/* Tests which changes of a system's folder keep a search from overlapping its runs. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "harness/campaign/jobs/folder.h"

Test(folder, state_counts_but_output_does_not) {
  char folder[] = "/tmp/assay-folder-XXXXXX";
  cr_assert(mkdtemp(folder));
  char *store = path_join(folder, "results"), *log = path_join(folder, "search.log"),
       *state = path_join(folder, "state");
  const struct system_description system = {.directory = folder};
  const struct settings settings = {.cluster.system = &system, .store = store};
  const int64_t before_ns = time_wall_ns() - NS_PER_S;
  cr_assert_eq(directory_make(store, NULL), 0);
  fclose(fopen(log, "w"));
  cr_expect_not(folder_has_changed(&settings, before_ns));
  fclose(fopen(state, "w"));
  cr_expect(folder_has_changed(&settings, before_ns));
  cr_expect_not(folder_has_changed(&settings, time_wall_ns() + NS_PER_S));
  directory_remove(folder, NULL);
  free(store);
  free(log);
  free(state);
}
