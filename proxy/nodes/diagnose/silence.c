#include "silence.h"

#include "oracles/facts/oracles.h"

#define INTERVAL_NS UINT64_C(100000000)

/* Others must have sent messages in this many intervals during a silence. An idle cluster sends nothing at all, and the
 * end of one burst and the beginning of the next are only two intervals. */
#define INTERVALS_MIN 4

static void end_silence(struct tc_run_silence *silence, uint16_t node, uint64_t now_ns, uint64_t least_ns)
{
    const uint64_t last_ns = silence->of[node].last_ns,
                   longest_ns = silence->of[node].until_ns - silence->of[node].from_ns;
    if (silence->of[node].last_interval == 0 || silence->interval - silence->of[node].last_interval < INTERVALS_MIN ||
        now_ns - last_ns < least_ns || now_ns - last_ns <= longest_ns)
        return;
    silence->of[node].from_ns = last_ns;
    silence->of[node].until_ns = now_ns;
}

void tc_run_silence_sent(struct tc_run_silence *silence, uint16_t from, uint64_t now_ns, uint64_t least_ns)
{
    if (silence->interval == 0 || now_ns - silence->interval_ns >= INTERVAL_NS) {
        silence->interval++;
        silence->interval_ns = now_ns;
    }
    if (from >= TC_REPLICAS_MAX)
        return;
    end_silence(silence, from, now_ns, least_ns);
    tc_run_silence_reset(silence, from, now_ns);
}

void tc_run_silence_reset(struct tc_run_silence *silence, uint16_t node, uint64_t now_ns)
{
    silence->of[node].last_ns = now_ns;
    silence->of[node].last_interval = silence->interval;
}

const char *tc_run_silences(struct tc_run_silence *silence, uint32_t n, uint64_t now_ns, uint64_t least_ns,
                            char text[static TC_RUN_SILENCES_MAX])
{
    struct tc_text t = tc_text_begin(text, TC_RUN_SILENCES_MAX);
    const char *before = "";
    for (uint16_t node = 0; node < n && node < TC_REPLICAS_MAX; node++) {
        end_silence(silence, node, now_ns, least_ns);
        if (silence->of[node].until_ns == 0)
            continue;
        tc_text_add(&t, "%sreplica %u sent nothing from %s to %s", before, node,
                    tc_say_duration(silence->of[node].from_ns).text, tc_say_duration(silence->of[node].until_ns).text);
        before = "; ";
    }
    if (*before)
        tc_text_add(&t, ", while others did");
    return text;
}
