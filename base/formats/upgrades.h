/* upgrades.h: the steps that formats.c applies. Each changes its document in place. */
#ifndef ASSAY_BASE_FORMATS_UPGRADES_H
#define ASSAY_BASE_FORMATS_UPGRADES_H

#include <jansson.h>

/* Releases up to a25ff351 did not number these, so each step tests for what it adds. */
void upgrade_unnumbered_parameters(json_t *parameters);
void upgrade_unnumbered_result(json_t *result);

void upgrade_first_plan(json_t *plan);

#endif
