/* The terminal output from a run's own data structures: the block at its end, and the progress line. */
#include "oracles/facts/text.h"
#include "proxy/base/names.h"
#include "render.h"
#include "report.h"
#include "reports/record/recorder_parts.h"

#include <stdio.h>
#include <unistd.h>

/* A report that could not be written was removed: its path is shown only if the file exists. */
static bool is_file_present(const char *path)
{
    return path && access(path, R_OK) == 0;
}

char *tc_report_terminal(const struct tc_report_input *input, const char *report_path, bool color, bool verbose)
{
    struct tc_buf out = {0};
    json_auto_t *built = NULL;
    const json_t *result = input->recorder ? input->recorder->result : NULL;
    if (!result)
        result = built = tc_result_build(NULL, input);
    tc_terminal_write(result, is_file_present(report_path) ? report_path : "", color, verbose, &out);
    if (!out.failed)
        return out.data;
    tc_buf_free(&out);
    return NULL;
}

void tc_report_print_steps(const struct tc_recorder *recorder, bool color)
{
    TC_AUTO(tc_buf) out = {0};
    tc_terminal_write_steps(recorder ? recorder->result : NULL, color, &out);
    (void)fputs(tc_buf_get(&out), stdout);
}

static void add_progress_faults(struct tc_buf *t, const struct tc_engine_stats *stats)
{
    uint64_t effective = 0;
    for (int verb = TC_FORWARD + 1; stats && verb < TC_VERB_COUNT; verb++)
        effective += tc_recorder_is_repair(verb) ? 0 : stats->effective[verb];
    tc_buf_count(t, effective);
    tc_buf_add(t, effective == 1 ? " effective fault  " : " effective faults  ");
}

static void add_progress_messages(struct tc_buf *t, const struct tc_engine_stats *stats, uint64_t in_ns)
{
    const uint64_t messages = stats ? stats->messages : 0;
    tc_buf_format(t, "%s%s%s/s  ", tc_say_number(messages).text, messages == 1 ? " message, " : " messages, ",
                  tc_say_number(in_ns > 0 ? (uint64_t)((double)messages * 1e9 / (double)in_ns + 0.5) : 0).text);
}

static void add_progress_place(struct tc_buf *t, const struct tc_metrics_now *now)
{
    char words[96];
    struct tc_text place = tc_text_begin(words, sizeof words);
    if (now->view_known || now->sequence > 0)
        tc_text_place(&place, now->protocol, now->view_known ? &now->view : NULL,
                      now->sequence > 0 ? &now->sequence : NULL);
    else
        tc_text_add(&place, "%s ?", tc_view_word(now->protocol));
    tc_buf_format(t, "%s  ", words);
}

const char *tc_report_progress(const struct tc_metrics_now *now, const struct tc_engine_stats *stats,
                               uint64_t violations, uint64_t now_ns, char *buffer, size_t size)
{
    TC_AUTO(tc_buf) t = {0};
    const bool passive = now->phase == TC_RUN_ENDED;
    uint64_t in_phase = now_ns > now->phase_begin_ns ? now_ns - now->phase_begin_ns : 0;
    tc_buf_format(&t, "%-6s %5.1f s  ", passive ? "" : tc_run_phase_name(now->phase), (double)in_phase / 1e9);
    const double rate = now->decisions_per_s > 0 ? now->decisions_per_s : 0;
    if (rate > 0 && rate < 9.95)
        tc_buf_format(&t, "%.1f", rate);
    else
        tc_buf_count(&t, (uint64_t)(rate + 0.5));
    tc_buf_add(&t, " decisions/s  ");
    if (now->latency_p99_ns > 0) {
        tc_buf_add(&t, "p99 ");
        tc_buf_duration(&t, now->latency_p99_ns);
        tc_buf_add(&t, "  ");
    }
    tc_buf_add(&t, now->is_bound ? "(" TC_JSON_PROCESSOR_BOUND ")  " : "");
    add_progress_place(&t, now);
    if (passive)
        add_progress_messages(&t, stats, in_phase);
    else
        add_progress_faults(&t, stats);
    if (violations == 0)
        tc_buf_add(&t, "no violation");
    else
        tc_buf_format(&t, "%llu %s", (unsigned long long)violations, violations == 1 ? "violation" : "violations");
    snprintf(buffer, size, "%s", tc_buf_get(&t));
    return buffer;
}
