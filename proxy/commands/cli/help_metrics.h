#ifndef TC_HELP_METRICS_H
#define TC_HELP_METRICS_H

#include <stdbool.h>

/* Explains a metric by its own name or Prometheus's; for "metrics" all, for "thresholds" those that can be bounded.
 * False if the name is none of these. */
bool tc_help_metrics(const char *name);

#endif
