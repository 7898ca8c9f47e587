/* The attack of a run: the scenario's script, a strategy of a hunt, or the recorded decisions of an earlier run; and
 * the lines of decisions.jsonl with which it can be repeated. */
#include "internal.h"

#include "lua/host/api/script.h"
#include "proxy/base/characters.h"
#include "reports/out.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DROP_ITEMS 8192 /* of the tape, between two attempts to free those that are written */

/* Writes "sha256 0123456789ab…" of the file's current content, for comparison with the output of sha256sum. */
static void format_digest(const char *path, char text[static 24])
{
    TC_AUTO(tc_buf) whole = {0};
    uint8_t digest[32];
    snprintf(text, 24, "unreadable");
    if (tc_buf_load(&whole, path, TC_BUF_MAX, NULL) < 0)
        return;
    tc_digest_sha256((struct tc_slice){(const uint8_t *)tc_buf_get(&whole), whole.len}, digest);
    snprintf(text, 24, "sha256 %s…", tc_hex_write((char[13]){0}, digest, 6));
}

/* Reports the new script in observations.jsonl and keeps a line for the report, because the run can no longer be
 * repeated with one script. */
static void report_reload(struct tc_run *run)
{
    char digest[24], text[TC_PATH_MAX + 64];
    const uint64_t now_ns = run->world->now_ns(run);
    const size_t used = strlen(run->attack.reloads);
    format_digest(run->session.attack_path, digest);
    snprintf(text, sizeof text, "reloaded %s (%s)", run->session.attack_path, digest);
    fprintf(stderr, "turncoat: %s\n", text);
    const struct tc_observation o = {.kind = TC_OBS_NOTE,
                                     .node = TC_NODE_NONE,
                                     .peer = TC_NODE_NONE,
                                     .text = text,
                                     .note = {.kind = TC_NOTE_RELOAD}};
    tc_live_tell_fact(run->nodes.live, &o);
    if (used == 0)
        snprintf(run->attack.reloads, sizeof run->attack.reloads, "the attack was %s (%s)", run->session.attack_path,
                 run->attack.digest);
    const size_t begun = strlen(run->attack.reloads);
    snprintf(run->attack.reloads + begun, sizeof run->attack.reloads - begun, ", and from %.1f s on %s",
             (double)now_ns / 1e9, digest);
}

/* The function `check` of the script's host. The traitors are known only once the attack has begun. */
static int check_actions(void *self, struct tc_error *err)
{
    const struct tc_run *run = self;
    const int result = tc_run_attack_needs(&run->checks, err);
    const bool signs = tc_script_needs(tc_script_info(run->session.script), TC_NEEDS_KEYS);
    return result == 0 && signs && run->session.ledger->frozen ? tc_run_traitor_keys(&run->checks, err) : result;
}

/* Tells the session's script what this run can do. Errors as tc_run_attack_needs. */
static int host_script(struct tc_run *run, struct tc_error *err)
{
    const struct tc_world *world = run->request->world;
    const bool has_commands = tc_run_has_commands(&run->nodes);
    struct tc_error warning = {0};
    struct tc_script_host host = {.self = run, .check = check_actions, .known = run->request->known_actions};
    host.is_cautious = world->has_processes && !has_commands && !run->scenario->cluster.start;
    host.missing = (has_commands ? TC_PREPARES_FILES : 0) | (world->has_machines ? TC_PREPARES_WRITES : 0);
    if (!run->attack.previous) /* a script that is reloaded finds the preparations for the first one */
        run->attack.preparations = tc_actions_traits(tc_script_info(run->session.script)->prepared | host.known);
    host.missing &= ~run->attack.preparations;
    tc_script_set_host(run->session.script, &host, &warning);
    const int result = tc_run_attack_needs(&run->checks, err);
    if (result == 0 && warning.code && !tc_run_is_quiet(run))
        fprintf(stderr, "turncoat: warning: by its text, %s\n", warning.text);
    return result;
}

int tc_run_reload(void *self, const struct tc_handler **handler, struct tc_error *err)
{
    struct tc_run *run = self;
    struct tc_script *fresh = NULL;
    int result = run->session.script ? tc_session_script(&run->session, &fresh, err)
                                     : tc_error_set(err, TC_ENOT_FOUND, "there is no script to reload");
    if (result < 0) {
        fprintf(stderr, "turncoat: reload refused, the script stays as it is: %s\n", err->text);
        return result;
    }
    tc_script_free(run->attack.previous); /* the engine uses only the newest handler */
    run->attack.previous = run->session.script;
    run->session.script = fresh;
    (void)host_script(run, &(struct tc_error){0}); /* an impossible action ends the run when the script uses it */
    tc_script_pass_messages(fresh);
    *handler = tc_script_handler(fresh);
    report_reload(run);
    return 0;
}

bool tc_run_is_in_recorded_world(const struct tc_run_request *request)
{
    const char *recorded = request->header ? request->header->world : "";
    return request->world->can_repeat && (!*recorded || tc_world_of(recorded) == request->world);
}

/* A run without an attack recorded no decisions, so its replay needs no handler. */
static int open_replay(struct tc_run *run, struct tc_error *err)
{
    if (run->request->replay->calls == 0)
        return 0;
    const int result = tc_replay_new(run->request->replay, &run->attack.replay);
    if (result < 0)
        return tc_error_set(err, result, "no memory for a replay");
    if (tc_run_is_in_recorded_world(run->request)) {
        run->session.handler = tc_replay_begin(run->attack.replay, run->request->left_out, run->session.ledger);
        return 0;
    }
    run->session.handler = tc_replay_begin_elsewhere(run->attack.replay, run->request->left_out, run->session.ledger);
    return tc_world_of(run->request->header->world)->has_processes ? 0 : tc_run_resign_open(run, err);
}

void tc_run_attack_close(struct tc_run *run)
{
    tc_script_free(run->attack.previous);
    tc_run_resign_close(run);
    tc_replay_free(run->attack.replay);
    tc_tape_free(&run->attack.tape);
}

const char *tc_run_attack_name(const struct tc_run *run)
{
    return run->session.handler && run->session.handler->name ? run->session.handler->name : "";
}

bool tc_run_has_user_script(const struct tc_run *run)
{
    const char *path = run->session.attack_path, *library = run->request->lua_dir;
    if (run->attack.replay && strstr(run->scenario->attack, ".lua")) /* a replay has the texts without the script */
        path = run->scenario->attack;
    return *path && (strncmp(path, library, strlen(library)) != 0 || path[strlen(library)] != '/');
}

const char *tc_run_attack_summary(const struct tc_run *run)
{
    if (run->session.script)
        return tc_script_info(run->session.script)->summary;
    if (run->attack.replay)
        return "Repeats the faults of an earlier run.";
    return run->session.adversary ? run->request->strategy->summary : "";
}

int tc_run_content(const struct tc_scenario *scenario, const char *lua_dir, uint64_t *hash, struct tc_error *err)
{
    char attack[512] = "";
    int result = 0;
    if (scenario->attack[0])
        result = tc_script_find(lua_dir, "attacks", scenario->attack, attack, err);
    const char *const paths[] = {scenario->path, attack};
    return result < 0 ? result : tc_decisions_content(paths, 2, hash, err);
}

/* ---- decisions.jsonl ---- */

/* Items that belong to no decision have a line of their own. */
static void write_items(void *self, struct tc_buf *lines)
{
    struct tc_run *run = self;
    const uint32_t before = run->attack.tape_next;
    for (; run->attack.tape_next < run->attack.tape.item_count; run->attack.tape_next++) {
        const struct tc_tape_item *item = &run->attack.tape.items[run->attack.tape_next];
        if (item->decision == 0)
            tc_decisions_item_line(lines, &run->attack.tape, item);
    }
    if (before / DROP_ITEMS != run->attack.tape_next / DROP_ITEMS)
        run->attack.tape_next -= tc_tape_drop_stored(&run->attack.tape, run->attack.tape_next);
}

static void write_fields(void *self, struct tc_buf *line, const struct tc_decision *decision)
{
    struct tc_tape *tape = &((struct tc_run *)self)->attack.tape;
    const struct tc_tape_item *item = tc_tape_choice(tape, decision->id);
    tc_decisions_more(line, tape, decision);
    if (item)
        tape->items[item - tape->items].is_stored = true;
}

/* Other worlds repeat without these. The header of a replay in its own world has them. */
static void add_virtual_options(const struct tc_run_request *request, struct tc_decisions_header *h)
{
    char date[TC_VIRTUAL_DATE_SIZE];
    if (h->option_count < TC_DECISIONS_OPTIONS_MAX)
        snprintf(h->options[h->option_count++], sizeof h->options[0], "date=%s",
                 tc_virtual_format_date(request->date_s, date));
    if (h->option_count < TC_DECISIONS_OPTIONS_MAX && request->verify_all)
        snprintf(h->options[h->option_count++], sizeof h->options[0], "verify-all=");
}

static void fill_header(const struct tc_run *run, struct tc_decisions_header *h)
{
    const struct tc_run_request *request = run->request;
    snprintf(h->version, sizeof h->version, "%s", TC_VERSION);
    char whole[PATH_MAX]; /* the absolute path, so that a replay works in any directory */
    const bool fits = realpath(run->scenario->path, whole) && strlen(whole) < sizeof h->path;
    snprintf(h->path, sizeof h->path, "%s", fits ? whole : run->scenario->path);
    snprintf(h->protocol, sizeof h->protocol, "%s", run->session.protocol->name);
    snprintf(h->world, sizeof h->world, "%s", request->world->name);
    snprintf(h->signatures, sizeof h->signatures, "%s", run->session.config.keyed_hash ? "keyed-hash" : "ed25519");
    snprintf(h->bug, sizeof h->bug, "%s", request->bug ? request->bug : "");
    if (request->strategy)
        snprintf(h->strategy, sizeof h->strategy, "%s", request->strategy->name);
    if (request->world->has_machines && tc_world_of(request->header->world) != request->world)
        add_virtual_options(request, h);
    h->seed = request->seed;
    h->has_claims = request->has_claims;
    h->is_brief = run->attack.is_brief;
    h->pace_ns = run->attack.pace_ns;
    snprintf(h->rule, sizeof h->rule, "%s", tc_run_attack_name(run));
    h->kinds = run->session.handler ? run->session.handler->kinds : 0;
    h->calls = run->session.handler ? run->session.handler->calls : 0;
    h->always = run->session.handler && run->session.handler->always;
    h->goes_on = run->session.handler && run->session.handler->goes_on;
    h->late = run->session.handler ? run->session.handler->late : (struct tc_nodeset){0};
}

static int write_header(struct tc_run *run, struct tc_error *err)
{
    const struct tc_run_request *request = run->request;
    if (!request->header)
        return 0;
    struct tc_decisions_header header = *request->header;
    struct tc_buf line = {0};
    int result = tc_run_content(run->scenario, request->lua_dir, &header.content, err);
    if (result < 0)
        return result;
    fill_header(run, &header);
    tc_decisions_header_line(&line, &header);
    if (line.failed) {
        tc_buf_free(&line);
        return tc_error_set(err, TC_EMEMORY, "no memory for decisions.jsonl");
    }
    const struct tc_recorder_extra extra = {run, write_items, write_fields};
    tc_recorder_extend(run->recorder, tc_buf_get(&line), request->world->can_repeat ? &extra : NULL);
    tc_buf_free(&line);
    if (request->world->can_repeat) {
        tc_tape_init(&run->attack.tape);
        run->session.handler = tc_tape_record(&run->attack.tape, run->session.handler, run->session.ledger);
    }
    return 0;
}

/* What the attack says about saving time. A replay has no script, so its recording says it. */
static void read_savings(struct tc_run *run)
{
    const struct tc_decisions_header *header = run->request->header;
    const struct tc_script_info *info = run->session.script ? tc_script_info(run->session.script) : NULL;
    run->attack.pace_ns = info ? info->pace_ns : header ? header->pace_ns : 0;
    run->attack.is_brief = run->request->world->has_machines && (info ? info->is_brief : header && header->is_brief);
    run->checks.is_brief = run->attack.is_brief;
}

int tc_run_attack_open(void *self, struct tc_session *session, struct tc_error *err)
{
    struct tc_run *run = self;
    int result = run->request->replay ? open_replay(run, err) : tc_session_check_claim_names(session, err);
    read_savings(run);
    if (result == 0 && session->script) {
        format_digest(session->attack_path, run->attack.digest);
        result = host_script(run, err);
        run->attack.is_unfit = result < 0 && result != TC_EKEY;
    }
    return result == 0 ? write_header(run, err) : result;
}

void tc_run_decisions_end(struct tc_run *run, const struct tc_verdict_summary *summary, int exit_code)
{
    if (!run->request->header || !run->request->world->can_repeat)
        return;
    const struct tc_recorder_seen seen = tc_recorder_seen(run->recorder);
    struct tc_decisions_end *end = &run->attack.end;
    TC_AUTO(tc_buf) line = {0};
    *end = (struct tc_decisions_end){.decisions = seen.decisions,
                                     .observations = seen.observations,
                                     .exit_code = exit_code,
                                     .virtual_record = run->virtual_record};
    end->earlier = run->again.earlier;
    end->skips_after = run->skips_after;
    snprintf(end->until, sizeof end->until, "%s", run->until_shown ? run->until_shown : "");
    memcpy(end->added_ns, run->added_ns, sizeof end->added_ns);
    snprintf(end->verdict, sizeof end->verdict, "%s", tc_status_name(summary->status));
    if (summary->first) {
        snprintf(end->oracle, sizeof end->oracle, "%s", summary->first->oracle);
        snprintf(end->rule, sizeof end->rule, "%s", summary->first->rule);
    }
    if (run->attack.tape.full) /* tc_decisions_read compares the count and reports it */
        fprintf(stderr, "turncoat: too many faults: decisions.jsonl cannot be replayed\n");
    /* Writes the last items of the tape first, because the hash covers them too. */
    tc_recorder_end_decisions(run->recorder, "");
    end->hash = tc_recorder_seen(run->recorder).hash;
    tc_decisions_end_line(&line, end);
    tc_recorder_end_decisions(run->recorder, tc_buf_get(&line));
}
