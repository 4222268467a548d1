/* histogram.h: a fixed-size latency histogram, like an HdrHistogram with three significant digits. Each power
 * of two has 1024 buckets, so every quantile is accurate to 0.1 %. It is implemented here because Debian 12
 * does not package HdrHistogram for C. */
#ifndef ASSAY_HARNESS_MASTER_BENCH_HISTOGRAM_H
#define ASSAY_HARNESS_MASTER_BENCH_HISTOGRAM_H

#include <stdint.h>
#include <stdio.h>

#define HISTOGRAM_STEPS 1024u
#define HISTOGRAM_BUCKETS (HISTOGRAM_STEPS * 36u) /* covers up to 2^45 ns, about ten hours */

struct histogram {
  uint64_t count;
  uint64_t most; /* exact maximum of the values */
  double sum;
  uint64_t buckets[HISTOGRAM_BUCKETS];
};

void histogram_add(struct histogram *histogram, uint64_t value);
void histogram_merge(struct histogram *into, const struct histogram *from);

/* Returns the upper bound of the bucket that contains the given quantile (0 to 1), capped at the largest
 * recorded value. Returns 0 for an empty histogram. */
uint64_t histogram_quantile(const struct histogram *histogram, double quantile);

/* Prints the percentile distribution in HdrHistogram's text format (".hgrm"), which its plotting tools read.
 * Values are divided by `unit`. There are five lines for each halving of the distance to 100 %. */
void histogram_print(const struct histogram *histogram, double unit, FILE *out);

#endif
