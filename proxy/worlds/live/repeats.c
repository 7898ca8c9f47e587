#include "repeats.h"

#include "proxy/base/bytes.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define KEPT 1024 /* executions of each replica */

struct execution {
    uint64_t sequence;
    struct tc_value value;
    uint8_t streams; /* that have shown it; 0: empty entry */
};

static struct history {
    uint32_t incarnation;
    uint64_t latest;
    struct execution kept[KEPT]; /* indexed by sequence modulo KEPT */
} * histories[TC_REPLICAS_MAX];

static uint8_t stream_counts[TC_NODES_MAX];

uint8_t tc_live_repeats_stream(uint16_t node)
{
    assert(node < TC_NODES_MAX);
    return (uint8_t)(1u << stream_counts[node]++ % 8);
}

enum tc_live_repeat tc_live_repeats_find(const struct tc_observation *execution, uint8_t stream, bool logs_once)
{
    assert(execution->node < TC_REPLICAS_MAX);
    struct history *history = histories[execution->node];
    const uint64_t sequence = execution->executed.sequence;
    if (!history || history->incarnation != execution->incarnation)
        return TC_REPEAT_NONE;
    struct execution *kept = &history->kept[sequence % KEPT];
    if (kept->sequence > sequence)
        return TC_REPEAT_EARLIER;
    if (!kept->streams || kept->sequence != sequence || !tc_values_equal(&kept->value, &execution->executed.value))
        return TC_REPEAT_NONE;
    const bool was_shown = (kept->streams & stream) != 0;
    kept->streams |= stream;
    if (sequence == history->latest && !logs_once)
        return TC_REPEAT_LATEST;
    return was_shown ? TC_REPEAT_EARLIER : TC_REPEAT_MIRROR;
}

void tc_live_repeats_add(const struct tc_observation *execution, uint8_t stream)
{
    assert(execution->node < TC_REPLICAS_MAX);
    struct history **history = &histories[execution->node];
    const uint64_t sequence = execution->executed.sequence;
    if (!*history || (*history)->incarnation != execution->incarnation) {
        free(*history);
        *history = calloc(1, sizeof **history);
    }
    if (!*history)
        return;
    (*history)->incarnation = execution->incarnation;
    (*history)->latest = sequence;
    (*history)->kept[sequence % KEPT] = (struct execution){sequence, execution->executed.value, stream};
}

void tc_live_repeats_free(void)
{
    for (size_t node = 0; node < TC_REPLICAS_MAX; node++) {
        free(histories[node]);
        histories[node] = NULL;
    }
    memset(stream_counts, 0, sizeof stream_counts);
}
