/* Crashes: a replica process that ends unexpectedly, or a report of a sanitizer or a failed assertion.
 *
 * A node that logs that it has halted has crashed, whether its process still runs or not. So has a node in which one
 * component panicked, unless turncoat was stopping it: a request may then find a database closed. Kills and stops by
 * turncoat are no crashes, and neither is an exit after the end of the run.
 *
 * A full disk and a planned stop end any replica. Once a node has shown one of them, the failures of that process
 * are excused until the node decides again; if it never does, the run shows nothing.
 *
 * A replica with damaged, wiped or restored data may refuse to start with an error (refusal.c).
 *
 * A replica may end in any way once it has got a disk error that the attack injected: to stop is the safe response.
 * No excuse covers a sanitizer's finding.
 *
 * In the simulation, a replica has crashed if a step ends with a signal or an assertion, frees a block twice, or
 * takes a second of processor time (more in larger clusters). So has a replica whose timer is due 10,000 times in a
 * millisecond. The finding names the message, and the source lines if addr2line is installed. A stray write that
 * does not crash is not seen. A report of AddressSanitizer ends turncoat, after it has printed the run's seed. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "oracles/facts/cause.h"
#include "oracles/facts/excuses.h"
#include "oracles/facts/log_line.h"
#include "oracles/facts/oracles.h"
#include "proxy/base/notes.h"
#include "proxy/base/random.h"
#include "proxy/base/words.h"
#include "refusal.h"

#define NO_EXCUSE  TC_EXCUSE_KINDS
#define TEXT_BYTES 199 /* of the output before an exit that count for its cause and its incident */

/* What a replica reported when its present incarnation halted. */
struct halt {
    char place[TC_LOG_LINE_SIZE];
    char message[TC_LOG_LINE_SIZE];
};

/* A stop of a replica that is no bug. */
struct stop {
    enum tc_excuse_kind kind;
    uint32_t life;     /* it covers the failures of this process, as in tc_oracle.lives */
    uint64_t sequence; /* a decision beyond this one ends it; those up to it may only be reported late */
    bool is_active;
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    uint64_t asked, up;
    uint32_t lives[TC_REPLICAS_MAX]; /* highest incarnation counted, plus one; 0 none */
    bool ended;
    uint64_t decided; /* the highest sequence number */
    struct stop stops[TC_REPLICAS_MAX];
    struct tc_refusal refusals[TC_REPLICAS_MAX];
    uint16_t unread_node;
    uint32_t unread;           /* replicas without a readable log */
    struct tc_nodeset stopped; /* exited, halted or panicked after an injected disk error */
    struct halt *halts;        /* one for each replica */
};

static bool crashes_init(struct tc_oracle *o)
{
    o->halts = calloc(o->env->protocol_env.cluster->n, sizeof *o->halts);
    return o->halts != NULL;
}

static void crashes_release(struct tc_oracle *o)
{
    free(o->halts);
}

static void remember_halt(struct halt *halt, const struct tc_crash *crash)
{
    if (halt->place[0] || halt->message[0])
        return;
    snprintf(halt->place, sizeof halt->place, "%s", crash->place);
    snprintf(halt->message, sizeof halt->message, "%s", crash->message);
}

/* Sets the finding's cause, signature, last words and reason. An exit after a halt has those of the halt, unless both
 * are one panic, whose place only the exit knows. */
static void explain_crash(struct tc_oracle *o, const struct tc_observation *observation, const char *text,
                          struct tc_finding *f)
{
    struct halt *halt = &o->halts[observation->node];
    struct tc_crash crash = {.place = "", .message = text};
    const char *words = text;
    struct tc_text t = tc_text_begin(f->because, sizeof f->because);
    if (observation->kind != TC_OBS_COMPLAINT && observation->exit.place)
        crash.place = observation->exit.place;
    if (observation->kind == TC_OBS_HALTED)
        remember_halt(halt, &crash);
    if (observation->kind == TC_OBS_NODE_EXIT) {
        const bool is_same_panic = crash.place[0] && text[0] && strstr(halt->message, text);
        crash.has_status = observation->exit.status != TC_STATUS_UNKNOWN;
        crash.status = observation->exit.status;
        if (observation->exit.message && strstr(observation->exit.message, text))
            words = observation->exit.message; /* it is cut later than the text */
        if (halt->place[0]) {
            words = halt->message;
            crash.place = halt->place;
        } else if (halt->message[0] && !is_same_panic) {
            crash.place = "";
            words = crash.message = halt->message;
            tc_text_add(&t, "it had reported: %.*s", TC_CRASH_MESSAGE_MAX - 1, halt->message);
        }
    }
    if (crash.place[0])
        tc_text_add(&t, "it failed at %s", crash.place);
    tc_crash_cause(&crash, f->cause);
    crash.message = words;
    tc_crash_signature(&crash, f->signature, sizeof f->signature);
    tc_crash_quote(words, f->last_words, sizeof f->last_words);
}

/* A panic in a replica's log and the exit that follows it have the same incarnation and the same words. Never 0. */
static uint64_t identify_incident(const struct tc_observation *observation, const char *text)
{
    struct tc_slice words = {(const uint8_t *)text, strlen(text)};
    if (words.len > TEXT_BYTES)
        words.len = TEXT_BYTES;
    return tc_random_mix_bytes(tc_random_mix(0, observation->incarnation), words) | 1;
}

static void report_crash(struct tc_oracle *o, const struct tc_observation *observation, const char *what)
{
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_crashes, observation->time_ns, "");
    tc_nodeset_add(&f.suspects, observation->node);
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s", tc_say_who(observation->node).text);
    const char *text = observation->text ? observation->text : "";
    const char *quote = text;
    char output[TEXT_BYTES + 1], quoted_output[TEXT_BYTES + 1] = "";
    if (!*text && observation->kind == TC_OBS_NODE_EXIT && observation->exit.message) {
        snprintf(output, sizeof output, "%s", observation->exit.message);
        tc_crash_quote(observation->exit.message, quoted_output, sizeof quoted_output);
        text = output;
        quote = quoted_output;
    }
    tc_text_add(&t, " %s%s%.200s", what, *quote ? ": " : "", quote);
    t = tc_finding_fact(&f, observation->time_ns, observation->node);
    tc_text_add(&t, "incarnation %" PRIu32 "%s%s", observation->incarnation, *text ? ": " : "", text);
    explain_crash(o, observation, text, &f);
    f.incident = identify_incident(observation, text);
    o->env->report(o->env->judge, &f);
}

static bool is_sanitizer(const char *text)
{
    static const char *const signs[] = {"AddressSanitizer", "LeakSanitizer",  "ThreadSanitizer",
                                        "MemorySanitizer",  "runtime error:", "Assertion `",
                                        "stack smashing",   "double free",    NULL};
    return text && tc_has_any(text, signs);
}

/* The reason for its exit that a node logs, if that is no bug of the node; else NO_EXCUSE. */
static enum tc_excuse_kind find_logged_excuse(const char *text)
{
    if (text && strstr(text, "o space left on device")) /* C prints "No", Go "no" */
        return TC_EXCUSE_DISK_FULL;
    if (text && strstr(text, "UPGRADE \"") && strstr(text, "NEEDED at"))
        return TC_EXCUSE_PLANNED_STOP;
    return NO_EXCUSE;
}

static void begin_stop(struct tc_oracle *o, const struct tc_observation *observation, enum tc_excuse_kind kind)
{
    struct stop *stop = &o->stops[observation->node];
    if (kind == NO_EXCUSE)
        return;
    if (!stop->is_active)
        *stop = (struct stop){.kind = kind, .sequence = o->decided + 1, .is_active = true};
    stop->life = o->lives[observation->node];
    tc_excuses_grant(o->env->excuses, observation->node, stop->kind, observation->time_ns);
}

static void record_decision(struct tc_oracle *o, const struct tc_observation *observation)
{
    struct stop *stop = &o->stops[observation->node];
    if (observation->executed.sequence > o->decided && tc_oracle_judges(o->env, observation->node))
        o->decided = observation->executed.sequence;
    if (stop->is_active && observation->executed.sequence > stop->sequence) {
        stop->is_active = false;
        tc_excuses_end(o->env->excuses, observation->node, stop->kind, observation->time_ns);
    }
    tc_refusal_record_decision(&o->refusals[observation->node], observation);
}

/* Whether this exit, halt or panic is no bug, by its own text or by an earlier one of the same incarnation. */
static bool is_excused(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct stop *stop = &o->stops[observation->node];
    begin_stop(o, observation,
               observation->exit.is_disk_full ? TC_EXCUSE_DISK_FULL : find_logged_excuse(observation->text));
    const char *words;
    const enum tc_excuse_kind refusal = tc_refusal_find_excuse(&o->refusals[observation->node], observation, &words);
    if (refusal == TC_EXCUSE_REFUSED && stop->life != o->lives[observation->node])
        tc_excuses_quote_refusal(o->env->excuses, observation->node, words);
    begin_stop(o, observation, refusal);
    return stop->is_active && stop->life == o->lives[observation->node] && !is_sanitizer(observation->text) &&
           tc_excuses_rely(o->env->excuses, observation->node, stop->kind);
}

static void record_exit(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (observation->exit.asked || o->ended) {
        o->asked++;
        return;
    }
    if (is_excused(o, observation))
        return;
    char what[96];
    if (observation->exit.is_endless)
        snprintf(what, sizeof what, "stopped responding");
    else if (is_sanitizer(observation->text) && !strstr(observation->text, "panic: ")) /* Go's "runtime error:" */
        snprintf(what, sizeof what, "was ended by a sanitizer or a failed assertion");
    else if (observation->exit.status == TC_STATUS_UNKNOWN)
        snprintf(what, sizeof what, "ended unexpectedly");
    else if (observation->exit.status < 0)
        snprintf(what, sizeof what, "was ended by an unexpected signal %d", -observation->exit.status);
    else
        snprintf(what, sizeof what, "ended unexpectedly with exit code %d", observation->exit.status);
    report_crash(o, observation, what);
}

/* The supervisor and the process itself both report a start: the second report of an incarnation is skipped. */
static void record_process_start(struct tc_oracle *o, const struct tc_observation *observation)
{
    uint32_t *life = &o->lives[observation->node];
    if (observation->incarnation + 1 <= *life)
        return;
    *life = observation->incarnation + 1;
    tc_refusal_record_start(&o->refusals[observation->node], observation,
                            tc_nodeset_has(&o->env->faults->wiped, observation->node));
    o->halts[observation->node].place[0] = 0;
    o->halts[observation->node].message[0] = 0;
    o->up++;
}

static void check_complaint(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (is_sanitizer(observation->text))
        report_crash(o, observation, "reports a sanitizer's finding or a failed assertion");
    else
        begin_stop(o, observation, find_logged_excuse(observation->text));
}

static bool follows_disk_error(const struct tc_oracle *o, const struct tc_observation *observation)
{
    return tc_nodeset_has(&o->env->faults->disk_failed, observation->node) &&
           !(observation->text && strstr(observation->text, "Sanitizer"));
}

static void record_disk_stop(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_NODE_EXIT && observation->exit.asked)
        o->asked++;
    else if (observation->kind != TC_OBS_COMPLAINT &&
             tc_excuses_rely(o->env->excuses, observation->node, TC_EXCUSE_DISK_ERROR))
        tc_nodeset_add(&o->stopped, observation->node);
}

static void record_disk_errors(struct tc_oracle *o, uint64_t now_ns)
{
    for (uint32_t node = 0; node < o->env->protocol_env.cluster->n; node++)
        if (tc_nodeset_has(&o->env->faults->disk_failed, node))
            tc_excuses_grant(o->env->excuses, node, TC_EXCUSE_DISK_ERROR, now_ns);
        else
            tc_excuses_end(o->env->excuses, node, TC_EXCUSE_DISK_ERROR, now_ns);
}

static void crashes_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_PHASE) {
        o->ended |= observation->phase.phase == TC_RUN_ENDED;
        return;
    }
    if (observation->kind == TC_OBS_FAULTS) {
        record_disk_errors(o, observation->time_ns);
        return;
    }
    if (observation->node >= o->env->protocol_env.cluster->n)
        return;
    if (observation->kind == TC_OBS_EXECUTED)
        record_decision(o, observation);
    else if (observation->kind == TC_OBS_NODE_UP)
        record_process_start(o, observation);
    else if (observation->kind == TC_OBS_NOTE)
        begin_stop(o, observation, observation->note.kind == TC_NOTE_PLANNED_STOP ? TC_EXCUSE_PLANNED_STOP : NO_EXCUSE);
    else if (observation->kind == TC_OBS_UNREAD)
        o->unread_node = o->unread++ ? o->unread_node : observation->node;
    else if (follows_disk_error(o, observation))
        record_disk_stop(o, observation);
    else if (observation->kind == TC_OBS_NODE_EXIT)
        record_exit(o, observation);
    else if (observation->kind == TC_OBS_COMPLAINT)
        check_complaint(o, observation);
    else if ((observation->kind == TC_OBS_PANICKED && observation->exit.asked) || is_excused(o, observation))
        return;
    else if (observation->kind == TC_OBS_HALTED)
        report_crash(o, observation, "stopped by itself: it reports that it cannot continue");
    else if (observation->kind == TC_OBS_PANICKED)
        report_crash(o, observation, "panicked in one component, and continued without it");
}

static void crashes_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = o->up + o->env->watched;
    snprintf(result->unit, sizeof result->unit, "processes");
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    if (o->unread > 0) {
        result->status = TC_NOT_JUDGED;
        tc_text_add(&t, "the log of %s", tc_say_who(o->unread_node).text);
        if (o->unread > 1)
            tc_text_add(&t, " and %" PRIu32 " more", o->unread - 1);
        tc_text_add(&t, " cannot be read or has an unknown format, and a halt would be reported only there");
        return;
    }
    if (result->compared == 0) {
        tc_oracle_not_judged(result, "turncoat does not supervise the replicas' processes");
        return;
    }
    if (o->env->watched > 0)
        tc_text_add(&t, "%" PRIu32 " of %" PRIu32 " running replicas watched, ", o->env->watched,
                    o->env->protocol_env.cluster->n);
    tc_text_add(&t, "%" PRIu64 " process%s started, %" PRIu64 " ended as asked", o->up, o->up == 1 ? "" : "es",
                o->asked);
    if (tc_nodeset_empty(&o->stopped))
        return;
    tc_text_add(&t, "; %s stopped after an injected disk error", tc_say_whos(&o->stopped).text);
}

const struct tc_oracle_class tc_oracle_crashes = {
    .name = "crashes",
    .summary = "no replica ends unexpectedly, panics or reports a sanitizer's finding",
    .property = TC_SAFETY,
    .observations = TC_OBS_BIT(TC_OBS_NODE_UP) | TC_OBS_BIT(TC_OBS_NODE_EXIT) | TC_OBS_BIT(TC_OBS_COMPLAINT) |
                    TC_OBS_BIT(TC_OBS_HALTED) | TC_OBS_BIT(TC_OBS_PANICKED) | TC_OBS_BIT(TC_OBS_UNREAD) |
                    TC_OBS_BIT(TC_OBS_PHASE) | TC_OBS_BIT(TC_OBS_FAULTS) | TC_OBS_BIT(TC_OBS_EXECUTED) |
                    TC_OBS_BIT(TC_OBS_NOTE),
    .binds_wiped = true,
    .size = sizeof(struct tc_oracle),
    .init = crashes_init,
    .observe = crashes_observe,
    .finish = crashes_finish,
    .release = crashes_release,
};
