#include "feature.h"
#include "proxy/base/order.h"

#include <assert.h>
#include <math.h>
#include <stdlib.h>

const char *const tc_feature_columns[TC_FEATURE_COUNT] = {
#define TC_FEATURE_COLUMN(id, column, meaning) column,
    TC_FEATURE_TABLE(TC_FEATURE_COLUMN)
#undef TC_FEATURE_COLUMN
};

double tc_values_quantile(double *values, size_t count, double share)
{
    assert(share >= 0 && share <= 1);
    if (count == 0)
        return NAN;
    qsort(values, count, sizeof *values, tc_compare_doubles);
    return values[(size_t)(share * (double)(count - 1))];
}

struct tc_centre tc_values_centre(double *values, size_t count)
{
    if (count == 0)
        return (struct tc_centre){NAN, NAN};
    const double low = tc_values_quantile(values, count, 0.5), median = (low + values[count / 2]) / 2;
    for (size_t i = 0; i < count; i++)
        values[i] = fabs(values[i] - median);
    const double deviation = tc_values_quantile(values, count, 0.5);
    return (struct tc_centre){median, 1.4826 * (deviation + values[count / 2]) / 2};
}

struct tc_centre tc_features_centre(const struct tc_features *features, uint32_t n, enum tc_feature feature)
{
    double values[TC_REPLICAS_MAX];
    size_t count = 0;
    assert(n <= TC_REPLICAS_MAX);
    for (uint32_t i = 0; i < n; i++)
        if (!isnan(features[i].of[feature]))
            values[count++] = features[i].of[feature];
    return tc_values_centre(values, count);
}
