/* Median and shift of samples. */
#include "proxy/base/order.h"
#include "statistics.h"

#include <assert.h>
#include <math.h>
#include <stdlib.h>

/* Sorts the values. */
static double find_median(double *values, size_t count)
{
    if (count == 0)
        return 0;
    qsort(values, count, sizeof *values, tc_compare_doubles);
    return (values[(count - 1) / 2] + values[count / 2]) / 2;
}

double tc_sample_median(struct tc_sample sample)
{
    double values[TC_SAMPLE_MAX];
    assert(sample.count <= TC_SAMPLE_MAX);
    for (size_t i = 0; i < sample.count; i++)
        values[i] = sample.values[i];
    return find_median(values, sample.count);
}

double tc_sample_shift(struct tc_sample a, struct tc_sample b)
{
    double differences[TC_SAMPLE_MAX * TC_SAMPLE_MAX];
    size_t count = 0;
    assert(a.count <= TC_SAMPLE_MAX && b.count <= TC_SAMPLE_MAX);
    for (size_t i = 0; i < a.count; i++)
        for (size_t j = 0; j < b.count; j++)
            differences[count++] = b.values[j] - a.values[i];
    return find_median(differences, count);
}

double tc_rounds_shift(struct tc_sample a, struct tc_sample b)
{
    double shares[TC_ROUND * TC_SAMPLE_MAX];
    size_t count = 0;
    assert(a.count <= TC_SAMPLE_MAX && b.count <= TC_SAMPLE_MAX);
    for (size_t i = 0; i + 1 < a.count && i + 1 < b.count; i += TC_ROUND) {
        const double usual = fabs(a.values[i] + a.values[i + 1]) / 2;
        for (size_t k = 0; k < TC_ROUND * TC_ROUND; k++) {
            const double difference = b.values[i + k / TC_ROUND] - a.values[i + k % TC_ROUND];
            shares[count++] = difference == 0 ? 0 : difference / usual;
        }
    }
    return find_median(shares, count);
}
