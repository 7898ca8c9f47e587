/* Output on the terminal during a run. */
#include "internal.h"
#include "lua/host/config/compose_output.h"
#include "proxy/base/pattern.h"
#include "proxy/nodes/attach/identities.h"
#include "proxy/nodes/attach/tls.h"
#include "proxy/nodes/diagnose/links.h"
#include "proxy/nodes/start/names.h"
#include "signatures.h"

#include "oracles/facts/text.h"
#include "proxy/base/names.h"
#include "proxy/base/nodeset.h"
#include "repeat.h"
#include "reports/replica_names.h"
#include "reports/screen.h"
#include "reports/steps.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PROGRESS_NS UINT64_C(50000000) /* real time between two progress lines in virtual time */

const char *tc_run_unused_models(const struct tc_run *run, char text[static 200])
{
    const struct tc_world_spec *world = &run->scenario->world;
    const char *const names[] = {world->has_network ? "network" : NULL, world->has_disk ? "disk" : NULL,
                                 world->has_clocks ? "clocks" : NULL};
    size_t used = 0;
    text[0] = 0;
    for (size_t i = 0; i < 3 && !run->request->world->has_models; i++)
        if (names[i])
            used += (size_t)snprintf(text + used, 200 - used, "%s%s", used ? ", " : "this run had the machine's own ",
                                     names[i]);
    if (used == 0)
        return NULL;
    snprintf(text + used, 200 - used, ", not the scenario's: add --world sim for that");
    return text;
}

void tc_run_repeat(const struct tc_run_request *request, char *line, size_t size)
{
    char seed[24], path[PATH_MAX];
    if (request->repeat) {
        snprintf(line, size, "%s", request->repeat);
        return;
    }
    tc_shell_line(line, size, "run",
                  request->world->can_repeat ? tc_repeat_resolve(request->named, path) : request->named);
    const size_t used = strlen(line);
    if (*request->repeat_with) /* quoted already */
        snprintf(line + used, size - used, " %s", request->repeat_with);
    snprintf(seed, sizeof seed, "0x%08" PRIx64, request->seed);
    tc_shell_option(line, size, "seed", seed);
}

/* Warns about missing logs: a run without decisions may have no other symptom. */
static void show_logs(const struct tc_run *run)
{
    for (uint32_t i = 0; i < run->session.cluster.n && !tc_run_has_commands(&run->nodes); i++) {
        const char *log = run->nodes.logs[i];
        if (log[0] && !tc_is_pattern(log) && access(log, R_OK) != 0)
            tc_names_print(stdout, "warning   the log of node %u, %s, does not exist (yet)\n", i, log);
    }
    fflush(stdout);
}

void tc_run_show_head(const struct tc_run *run, const char *how)
{
    char unused[200];
    const struct tc_run_request *request = run->request;
    const struct tc_scenario *scenario = run->scenario;
    if (tc_run_is_quiet(run))
        return;
    printf("cluster   %s, %u replicas", run->session.protocol->name, tc_cluster_voters(&run->session.cluster));
    if (run->session.cluster.group_count > 1)
        printf(" in %u groups", run->session.cluster.group_count);
    printf(" (f=%u), ", run->session.cluster.f);
    if (scenario->cluster.start)
        printf("%u client%s%s%s · ", run->session.cluster.client_count,
               run->session.cluster.client_count == 1 ? "" : "s", *request->bug ? " · seeded bug " : "", request->bug);
    else
        printf("%s %s · ", tc_run_has_commands(&run->nodes) ? "started from" : "already running,",
               scenario->cluster.path);
    printf("%s\n", how);
    tc_cluster_print_names(&scenario->cluster);
    tc_compose_print_notes(&scenario->cluster);
    if (tc_run_links_text(&run->nodes)[0])
        printf("links     %s\n", tc_run_links_text(&run->nodes));
    tc_run_signatures_show(run);
    if (tc_run_tls_note(&run->nodes)[0])
        printf("note      %s\n", tc_run_tls_note(&run->nodes));
    if (run->session.handler)
        printf("attack    %s: %s\n", tc_run_attack_name(run), tc_run_attack_summary(run));
    else
        printf("attack    none\n");
    printf("seed      0x%08" PRIx64 "\n", request->seed);
    if (tc_run_unused_models(run, unused))
        printf("note      %s\n", unused);
    show_logs(run);
}

/* Prints the last sequence number and the number of view changes, or the view if nothing was decided. */
static void show_place(const struct tc_run *run, const struct tc_metrics_now *now)
{
    char words[96];
    struct tc_text t = tc_text_begin(words, sizeof words);
    const uint64_t changes = tc_metrics_view_changes(run->session.metrics, run->checks.phase);
    if (now->sequence > 0)
        tc_text_add(&t, "%s", tc_say_sequence(run->session.protocol, now->sequence).text);
    else if (now->view_known)
        tc_text_view(&t, run->session.protocol, now->view);
    else
        tc_text_add(&t, "%s ?", tc_view_word(run->session.protocol));
    if (now->sequence > 0 && changes > 0) {
        tc_text_add(&t, "   %s", tc_say_number(changes).text);
        tc_text_words(&t, run->session.protocol, changes == 1 ? " view change" : " view changes");
    }
    printf("   %s", words);
}

/* Prints one line with the results of a phase. */
static void close_phase(struct tc_run *run, uint64_t now_ns)
{
    if (tc_run_is_quiet(run) || run->display.phase_begin_ns == TC_NEVER_NS || run->checks.phase == TC_RUN_ENDED)
        return;
    struct tc_metrics_now now;
    tc_metrics_now(run->session.metrics, now_ns, &now);
    double seconds = (double)(now_ns - run->display.phase_begin_ns) / 1e9;
    uint64_t decisions = now.decisions - run->display.decisions_at_phase;
    const struct tc_histogram *latency = tc_metrics_latency(run->session.metrics, run->checks.phase);
    const double rate = seconds > 0 ? (double)decisions / seconds : 0;
    printf("%-7s   %4.1f s   %7.*f decisions/s", tc_run_phase_name(run->checks.phase), seconds,
           rate > 0 && rate < 9.95 ? 1 : 0, rate);
    if (latency && latency->count)
        printf("   p99 %.1f ms", (double)tc_histogram_quantile(latency, 0.99) / 1e6);
    if (tc_metrics_is_phase_bound(run->session.metrics, run->checks.phase))
        printf(" (processor-bound)");
    show_place(run, &now);
    uint64_t effective = 0;
    for (int verb = 0; verb < TC_VERB_COUNT; verb++)
        effective += tc_engine_stats(run->session.engine)->effective[verb];
    if (run->checks.phase != TC_RUN_BEFORE && effective)
        printf("   %" PRIu64 " fault%s took effect so far", effective, effective == 1 ? "" : "s");
    printf("\n");
    fflush(stdout);
}

static void enter_phase(struct tc_run *run, enum tc_run_phase phase, uint64_t now_ns)
{
    close_phase(run, now_ns);
    struct tc_metrics_now now;
    tc_metrics_now(run->session.metrics, now_ns, &now);
    run->checks.phase = phase;
    run->display.phase_begin_ns = now_ns;
    run->display.decisions_at_phase = now.decisions;
}

/* When the attack begins, and after it if the script has named more. */
static void show_traitors(struct tc_run *run)
{
    const uint32_t count = tc_nodeset_count(&run->session.ledger->traitors);
    const bool names_later = run->session.script && tc_script_has_steps(run->session.script);
    const bool is_news = (run->checks.phase == TC_RUN_DURING && !names_later) || count > run->display.traitors_shown;
    if (tc_run_is_quiet(run) || !is_news || !run->session.ledger->frozen)
        return;
    run->display.traitors_shown = count;
    json_auto_t *traitors = tc_json_nodes(&run->session.ledger->traitors);
    char list[TC_NODES_MAX * 8];
    tc_names_print(stdout, "traitors  %s\n", tc_json_node_list(traitors, list, sizeof list));
    fflush(stdout);
}

/* Prints the failures of encrypted links, each once. */
static void show_links(struct tc_run *run, const struct tc_observation *observation)
{
    char text[TC_RUN_LINK_TEXT_MAX];
    const bool begins = observation->kind == TC_OBS_PHASE && observation->phase.phase == TC_RUN_DURING;
    const bool hidden = tc_run_is_quiet(run);
    if (tc_run_links_observe(&run->checks, observation, text) && !hidden)
        tc_names_print(stdout, "link      %s\n", text);
    /* An attack on the first slot begins before any link is up. */
    const bool is_first = run->scenario->phase_ns[TC_RUN_BEFORE] == 0 &&
                          (run->scenario->cluster.start || tc_run_has_commands(&run->nodes));
    for (uint32_t at = 0; begins && !is_first && !hidden && tc_run_links_missing(&run->checks, &at, text);)
        tc_names_print(stdout, "link      %s\n", text);
}

/* Indents further lines of a note, so that they do not look like turncoat's own output. */
static void show_note(const char *text)
{
    for (const char *line = text, *head = "note"; line; head = "") {
        const size_t len = strcspn(line, "\n");
        printf("%-9s %.*s\n", head, (int)len, line);
        line = line[len] ? line + len + 1 : NULL;
    }
}

void tc_run_show_links(struct tc_run *run, const struct tc_observation *observation)
{
    char text[TC_RUN_LINK_TEXT_MAX];
    if (run->nodes.identities && tc_run_identities_observe(&run->nodes, observation, text) && !tc_run_is_quiet(run))
        tc_names_print(stdout, "link      %s\n", text);
    if (run->checks.links || observation->kind == TC_OBS_BYPASS)
        show_links(run, observation);
    else if (observation->kind == TC_OBS_BROKEN && tc_run_tls_broken(&run->nodes, run->checks.phase, observation) &&
             !tc_run_is_quiet(run))
        tc_names_print(stdout, "link      %s\n", observation->text);
}

/* Whether the note comes with a table that the end of the run shows. */
static bool is_shown_with_verdict(const struct tc_observation *note)
{
    return note->note.table &&
           (strcmp(note->note.name, TC_STEPS_KEY) == 0 || strcmp(note->note.name, TC_UNEXECUTED_KEY) == 0);
}

void tc_run_show_observation(struct tc_run *run, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_PHASE) {
        enter_phase(run, observation->phase.phase, observation->time_ns);
        show_traitors(run);
    }
    if (observation->kind != TC_OBS_NOTE || (observation->note.table && !observation->text[0]) ||
        is_shown_with_verdict(observation))
        return;
    const bool is_of_script = observation->note.kind == TC_NOTE_SCRIPT || observation->note.kind == TC_NOTE_TABLE;
    TC_AUTO(tc_buf) text = {0};
    tc_names_apply(is_of_script && tc_run_has_user_script(run) ? NULL : tc_names_current(), observation->text, &text);
    if (run->request->verbose)
        show_note(tc_buf_get(&text));
    else
        snprintf(run->display.last_note, sizeof run->display.last_note, "%s", tc_buf_get(&text));
}

void tc_run_show_progress(struct tc_run *run, uint64_t now_ns)
{
    if (!run->request->terminal || tc_run_is_quiet(run))
        return;
    struct tc_metrics_now now;
    char line[256];
    size_t used = 0;
    if (run->world->real_ns) {
        const uint64_t real_ns = run->world->real_ns(run);
        if (real_ns < run->display.shown_real_ns + PROGRESS_NS)
            return;
        run->display.shown_real_ns = real_ns;
        used = (size_t)snprintf(line, sizeof line, "virtual %.1f s, real %.1f s   ", (double)now_ns / 1e9,
                                (double)real_ns / 1e9);
    }
    tc_metrics_now(run->session.metrics, now_ns, &now);
    if (!run->request->world->can_attack && run->checks.phase == TC_RUN_ENDED)
        now.phase = TC_RUN_ENDED;
    tc_report_progress(&now, tc_engine_stats(run->session.engine),
                       run->session.judge ? tc_judge_violations(run->session.judge) : 0, now_ns, line + used,
                       sizeof line - used);
    tc_screen_progress(line);
}

void tc_run_show_end(struct tc_run *run)
{
    close_phase(run, run->world->now_ns(run));
    tc_screen_progress("");
    if (run->display.last_note[0] && !tc_run_is_quiet(run))
        show_note(run->display.last_note);
    if (run->is_restored && !tc_run_is_quiet(run))
        printf("restored  %s\n", run->restoration);
}
