#include "decisions_internal.h"

#include "proxy/base/array.h"
#include "proxy/base/files/files.h"
#include "proxy/base/names.h"
#include "proxy/base/random.h"
#include "proxy/base/worlds.h"
#include "reports/json_lines.h"
#include "reports/result_read.h"
#include "reports/virtual.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ADDED_MAX_NS UINT64_C(86401000000000) /* the largest --max-wait, and its last step */

/* ---- first and last line ---- */

static void read_limits(struct tc_decisions_reader *r, const json_t *line)
{
    struct tc_adversary_limits *limits = &r->out->header.limits;
    const json_t *object = json_object_get(line, "limits");
    if (!json_is_object(object))
        tc_decisions_error(r, TC_EMALFORMED, "expected \"limits\"");
    limits->process_faults = tc_decisions_small(r, object, "process_faults", UINT32_MAX);
    limits->network_faults = tc_decisions_small(r, object, "network_faults", UINT32_MAX);
    limits->rounds_max = tc_decisions_small(r, object, "rounds_max", UINT32_MAX);
    limits->any_scope = json_is_true(json_object_get(object, "any_scope"));
}

static void read_options(struct tc_decisions_reader *r, const json_t *line)
{
    struct tc_decisions_header *h = &r->out->header;
    const json_t *array = json_object_get(line, "options");
    if (!json_is_array(array) || json_array_size(array) > TC_DECISIONS_OPTIONS_MAX) {
        tc_decisions_error(r, TC_EMALFORMED, "expected \"options\", a list");
        return;
    }
    TC_JSON_EACH (option, array) {
        const char *text = json_string_value(option);
        if (!text || strlen(text) >= sizeof h->options[0])
            tc_decisions_error(r, TC_EMALFORMED, "expected \"options\" as texts");
        else
            snprintf(h->options[h->option_count++], sizeof h->options[0], "%s", text);
    }
}

static void read_header(struct tc_decisions_reader *r, const json_t *line)
{
    struct tc_decisions_header *h = &r->out->header;
    r->status = tc_json_check_format(line, "format", TC_FORMAT_DECISIONS, r->path, r->err);
    if (r->status == 0)
        r->status = tc_json_check_format(line, "script_api", TC_FORMAT_SCRIPT_API, r->path, r->err);
    h->format = (int)tc_decisions_number(r, line, "format", 1);
    if (!json_string_value(json_object_get(line, "turncoat")))
        tc_decisions_error(r, TC_EMALFORMED,
                           "expected the first line of a decisions file, {\"turncoat\":…}: this is not one");
    tc_decisions_text(r, line, "turncoat", h->version, sizeof h->version);
    tc_decisions_text(r, line, "scenario", h->scenario, sizeof h->scenario);
    tc_decisions_text(r, line, "path", h->path, sizeof h->path);
    tc_decisions_text(r, line, "protocol", h->protocol, sizeof h->protocol);
    tc_decisions_text(r, line, "world", h->world, sizeof h->world);
    tc_decisions_text(r, line, "signatures", h->signatures, sizeof h->signatures);
    tc_decisions_text(r, line, "bug", h->bug, sizeof h->bug);
    tc_decisions_text(r, line, "strategy", h->strategy, sizeof h->strategy);
    tc_decisions_text(r, line, "rule", h->rule, sizeof h->rule);
    h->content = tc_decisions_hash(r, line, "content");
    h->seed = tc_decisions_number(r, line, "seed", 0);
    h->index = tc_decisions_number(r, line, "index", 0);
    h->decisions_max = tc_decisions_number(r, line, "decisions_max", 0);
    read_limits(r, line);
    read_options(r, line);
    h->kinds = tc_decisions_small(r, line, "kinds", UINT32_MAX);
    h->calls = tc_decisions_small(r, line, "calls", UINT32_MAX);
    h->always = json_is_true(json_object_get(line, "always"));
    h->goes_on = json_is_true(json_object_get(line, "goes_on"));
    if (json_object_get(line, "late"))
        h->late = tc_decisions_set(r, json_object_get(line, "late"));
    h->has_claims = json_is_true(json_object_get(line, "claims"));
    h->is_brief = json_is_true(json_object_get(line, "brief"));
    h->pace_ns = tc_decisions_number(r, line, "pace_ns", 0);
    if (h->pace_ns > ADDED_MAX_NS)
        tc_decisions_error(r, TC_EMALFORMED, "expected a pace of at most a day");
    if (!tc_world_of(h->world)->can_repeat)
        tc_decisions_error(
            r, TC_EMALFORMED,
            "expected the faults of a simulated run, or of one with --world virtual: a live one does not repeat");
}

static void read_lengths(struct tc_decisions_reader *r, const json_t *object, uint64_t *added_ns)
{
    added_ns[TC_RUN_DURING] = tc_decisions_number(r, object, "added_during_ns", 0);
    added_ns[TC_RUN_AFTER] = tc_decisions_number(r, object, "added_after_ns", 0);
    if (added_ns[TC_RUN_DURING] > ADDED_MAX_NS || added_ns[TC_RUN_AFTER] > ADDED_MAX_NS)
        tc_decisions_error(r, TC_EMALFORMED, "expected that a phase was lengthened by at most a day");
}

static void read_earlier(struct tc_decisions_reader *r, const json_t *list)
{
    struct tc_earlier_attacks *earlier = &r->out->end.earlier;
    if (json_array_size(list) > TC_EARLIER_ATTACKS_MAX) {
        tc_decisions_error(r, TC_EMALFORMED, "expected that the attack began again at most %d times",
                           TC_EARLIER_ATTACKS_MAX);
        return;
    }
    for (earlier->count = 0; earlier->count < json_array_size(list); earlier->count++)
        read_lengths(r, json_array_get(list, earlier->count), earlier->added_ns[earlier->count]);
}

static void read_end(struct tc_decisions_reader *r, const json_t *line)
{
    struct tc_decisions_end *end = &r->out->end;
    r->ended = true;
    end->exit_code = (int)json_integer_value(json_object_get(line, "exit"));
    end->decisions = tc_decisions_number(r, line, "decisions", 0);
    end->observations = tc_decisions_number(r, line, "observations", 0);
    end->hash = tc_decisions_hash(r, line, "hash");
    read_lengths(r, line, end->added_ns);
    read_earlier(r, json_object_get(line, "earlier"));
    if (json_object_get(line, "until"))
        tc_decisions_text(r, line, "until", end->until, sizeof end->until);
    end->skips_after = json_is_true(json_object_get(line, "skips_after"));
    tc_decisions_text(r, line, "verdict", end->verdict, sizeof end->verdict);
    tc_decisions_text(r, line, "oracle", end->oracle, sizeof end->oracle);
    tc_decisions_text(r, line, "rule", end->rule, sizeof end->rule);
    if (!tc_world_of(r->out->header.world)->has_machines)
        return;
    (void)tc_decisions_hash(r, json_object_get(line, "virtual"), "wire");
    tc_virtual_read(json_object_get(line, "virtual"), &r->out->virtual_record);
    end->virtual_record = &r->out->virtual_record;
}

/* ---- answers of the attack ---- */

static void read_moment(struct tc_decisions_reader *r, const json_t *line, struct tc_decisions_entry *e)
{
    const char *call = json_string_value(json_object_get(line, "call"));
    const json_t *at = json_object_get(line, "at");
    const json_t *message = at ? at : line;
    int kind = TC_CALL_BEGIN;
    e->m = tc_decisions_small(r, line, "m", TC_TAPE_ITEMS_MAX);
    if (e->m == 0 || !call)
        tc_decisions_error(r, TC_EMALFORMED, "expected \"m\" and \"call\": the moment of the fault");
    while (call && kind < TC_CALL_COUNT && strcmp(call, tc_decisions_call_name((enum tc_call_kind)kind)) != 0)
        kind++;
    if (kind == TC_CALL_COUNT)
        tc_decisions_error(
            r, TC_EMALFORMED,
            "expected \"call\" to be begin, message, hear, decide, view, timer, phase, end, transfer or write");
    e->moment.call = (enum tc_call_kind)kind;
    e->moment.time_ns = tc_decisions_number(r, line, "t", 0);
    if (json_object_get(line, "role"))
        e->moment.role = tc_decisions_hash(r, line, "role");
    e->moment.key = tc_decisions_hash(r, message, "key");
    e->moment.from = tc_decisions_node(r, message, "from");
    e->moment.to = tc_decisions_node(r, message, "to");
    e->moment.occurrence = tc_decisions_small(r, message, "occurrence", UINT32_MAX);
}

static void read_frames(struct tc_decisions_reader *r, const json_t *line, struct tc_tape_item *item)
{
    const json_t *lens = json_object_get(line, "frames");
    const struct tc_slice bytes = tc_decisions_bytes(r, line);
    size_t at = 0;
    if (!lens)
        return;
    if (!json_is_array(lens) || json_array_size(lens) > TC_PLAN_FRAMES_MAX) {
        tc_decisions_error(r, TC_EMALFORMED, "expected \"frames\", a list of lengths");
        return;
    }
    struct tc_slice *frames = tc_arena_alloc(&r->arena, (json_array_size(lens) + 1) * sizeof *frames);
    if (!frames) {
        tc_decisions_error(r, TC_ELIMIT, "too many frames");
        return;
    }
    TC_JSON_EACH (len, lens) {
        const json_int_t n = json_integer_value(len);
        if (!json_is_integer(len) || n < 0 || (size_t)n > bytes.len - at) {
            tc_decisions_error(r, TC_EMALFORMED, "expected \"frames\" to be the lengths of what \"bytes\" holds");
            return;
        }
        frames[len_at] = (struct tc_slice){bytes.data + at, (size_t)n};
        at += (size_t)n;
    }
    if (at != bytes.len)
        tc_decisions_error(r, TC_EMALFORMED, "expected \"frames\" to be the lengths of all that \"bytes\" holds");
    item->verdict.frames = frames;
    item->verdict.frame_count = (uint32_t)json_array_size(lens);
}

static void read_verdict(struct tc_decisions_reader *r, const json_t *line, struct tc_tape_item *item)
{
    item->kind = TC_TAPE_VERDICT;
    item->verdict.why = tc_decisions_copy(r, json_string_value(json_object_get(line, "why")));
    item->verdict.hold_name = tc_decisions_copy(r, json_string_value(json_object_get(line, "hold")));
    item->verdict.delay_ns = tc_decisions_number(r, line, "delay_ns", 0);
    item->verdict.window_ns = tc_decisions_number(r, line, "window_ns", 0);
    item->verdict.duplicates = tc_decisions_small(r, line, "duplicates", UINT32_MAX);
    if (item->verdict.verb == TC_REPLACE)
        read_frames(r, line, item);
}

static void read_blocks(struct tc_decisions_reader *r, const json_t *line, struct tc_op *op)
{
    const json_t *blocks = json_object_get(line, "blocks");
    if (!json_is_array(blocks) || json_array_size(blocks) > sizeof op->blocks / sizeof *op->blocks) {
        tc_decisions_error(r, TC_EMALFORMED, "expected \"blocks\", at most 8 lists of nodes");
        return;
    }
    TC_JSON_EACH (block, blocks)
        op->blocks[block_at] = tc_decisions_set(r, block);
    op->block_count = (uint32_t)json_array_size(blocks);
}

static int64_t read_signed(struct tc_decisions_reader *r, const json_t *line, const char *name)
{
    const json_t *value = json_object_get(line, name);
    if (value && !json_is_integer(value))
        tc_decisions_error(r, TC_EMALFORMED, "expected \"%s\" to be a whole number", name);
    return json_integer_value(value);
}

static void read_variant(struct tc_decisions_reader *r, const json_t *line, struct tc_op *op)
{
    /* Format 1 has several kinds of a full disk. */
    const char *word = op->verb == TC_FILL_DISK ? NULL : json_string_value(json_object_get(line, "how"));
    const int how = tc_how_parse(op->verb, word ? word : "");
    const int64_t count = read_signed(r, line, "request_count"), bytes = read_signed(r, line, "request_bytes");
    if (how < 0 || count < 0 || count > TC_BURST_COUNT_MAX || bytes < 0 || bytes > TC_BURST_BYTES_MAX) {
        tc_decisions_error(r, TC_EMALFORMED, "expected arguments that c:%s accepts", tc_verb_name(op->verb));
        return;
    }
    op->how = (enum tc_how)how;
    op->request_count = (uint32_t)count;
    op->request_bytes = (uint32_t)bytes;
}

static void read_op(struct tc_decisions_reader *r, const json_t *line, enum tc_verb verb, struct tc_tape_item *item)
{
    struct tc_op *op = tc_arena_zalloc(&r->arena, sizeof *op);
    if (!op) {
        tc_decisions_error(r, TC_ELIMIT, "too many decisions");
        return;
    }
    item->kind = TC_TAPE_OP;
    item->op = op;
    op->verb = verb;
    const char *key = tc_action_has(verb, TC_ON_SIDE) ? "side" : verb == TC_DAMAGE ? "files" : "hold";
    op->name = tc_decisions_copy(r, json_string_value(json_object_get(line, key)));
    op->from = tc_decisions_node(r, line, "from");
    op->to = tc_decisions_node(r, line, "to");
    op->node = tc_decisions_node(r, line, "node");
    op->amount_ns = read_signed(r, line, "amount_ns");
    op->drift_ppm = read_signed(r, line, "drift_ppm");
    read_variant(r, line, op);
    if (verb == TC_SEND || (verb == TC_RELEASE && json_object_get(line, "bytes")))
        op->frame = tc_decisions_bytes(r, line);
    if (verb == TC_PARTITION || verb == TC_TWIN || verb == TC_OUTAGE)
        read_blocks(r, line, op);
}

static void read_choice(struct tc_decisions_reader *r, const json_t *line, struct tc_decisions_entry *e)
{
    const enum tc_verb verb = tc_verb_parse(json_string_value(json_object_get(line, "verb")));
    if (verb == TC_FORWARD) {
        tc_decisions_error(r, TC_EMALFORMED, "expected \"verb\", what was decided");
        return;
    }
    e->item.decision = tc_decisions_number(r, line, "id", 0);
    if (tc_verb_is_op(verb)) {
        e->rank = 4;
        read_op(r, line, verb, &e->item);
    } else {
        e->rank = 5;
        e->item.verdict.verb = verb;
        read_verdict(r, line, &e->item);
    }
}

static void read_check(struct tc_decisions_reader *r, const json_t *line, struct tc_script_check *check)
{
    const char *name = json_string_value(json_object_get(line, "check"));
    const char *why = json_string_value(json_object_get(line, "why"));
    if (!name || !why || !tc_outcome_parse(json_string_value(json_object_get(line, "outcome")), &check->outcome))
        tc_decisions_error(r, TC_EMALFORMED, "expected a check with its name, \"outcome\" and \"why\"");
    else if (!(check->name = tc_decisions_copy(r, name)) || !(check->why = tc_decisions_copy(r, why)))
        tc_decisions_error(r, TC_ELIMIT, "too many checks");
}

static void read_other(struct tc_decisions_reader *r, const json_t *line, struct tc_decisions_entry *e)
{
    const json_t *traitors = json_object_get(line, "traitors"), *signers = json_object_get(line, "signed");
    const char *note = json_string_value(json_object_get(line, "note"));
    if (traitors || signers) {
        e->rank = traitors ? 0 : 1;
        e->item.kind = traitors ? TC_TAPE_TRAITORS : TC_TAPE_SIGNED;
        e->item.nodes = tc_decisions_set(r, traitors ? traitors : signers);
    } else if (note) {
        e->rank = 2;
        e->item.kind = TC_TAPE_NOTE;
        e->item.note = tc_decisions_copy(r, note);
        if (!e->item.note)
            tc_decisions_error(r, TC_ELIMIT, "too many notes");
    } else if (json_object_get(line, "check")) {
        e->rank = 2;
        e->item.kind = TC_TAPE_CHECK;
        read_check(r, line, &e->item.check);
    } else if (json_object_get(line, "finish")) {
        e->rank = 2;
        e->item.kind = TC_TAPE_FINISH;
    } else if (json_object_get(line, "after_ns")) {
        e->rank = 3;
        e->item.kind = TC_TAPE_TIMER;
        e->item.timer.delay_ns = tc_decisions_number(r, line, "after_ns", 0);
        e->item.timer.token = tc_decisions_hash(r, line, "token");
    } else {
        tc_decisions_error(r, TC_EMALFORMED,
                           "expected a fault (\"id\"), \"traitors\", \"signed\", \"note\" or \"after_ns\"");
    }
}

static void read_answer(struct tc_decisions_reader *r, const json_t *line)
{
    if (r->count == 2 * (size_t)TC_TAPE_ITEMS_MAX || !TC_RESERVE(r->entries, r->size, r->count + 1)) {
        tc_decisions_error(r, TC_ELIMIT, "too many decisions");
        return;
    }
    struct tc_decisions_entry *e = &r->entries[r->count++];
    memset(e, 0, sizeof *e);
    e->line = r->line;
    read_moment(r, line, e);
    if (json_object_get(line, "id"))
        read_choice(r, line, e);
    else
        read_other(r, line, e);
}

/* ---- the file ---- */

static void read_line(struct tc_decisions_reader *r, const json_t *line, bool first)
{
    if (r->ended)
        tc_decisions_error(r, TC_EMALFORMED, "expected nothing after the last line");
    else if (first)
        read_header(r, line);
    else if (json_is_true(json_object_get(line, "end")))
        read_end(r, line);
    else
        read_answer(r, line);
}

static int read_lines(struct tc_decisions_reader *r, struct tc_json_lines *lines)
{
    json_t *line;
    int status;
    bool first = true;
    while ((status = tc_json_lines_next(lines, &line, r->err)) == 1) {
        r->line = (uint32_t)lines->line;
        if (lines->bytes > TC_DECISIONS_BYTES_MAX)
            r->status = tc_error_set(r->err, TC_ELIMIT, "%s: more than %zu bytes", r->path, TC_DECISIONS_BYTES_MAX);
        else
            read_line(r, line, first);
        json_decref(line);
        first = false;
        if (r->status)
            return r->status;
    }
    if (status == TC_EMALFORMED && lines->cut && !first) /* the run was killed while writing this line */
        status = 0;
    r->out->cut = !r->ended;
    if (status < 0 || !first)
        return status;
    r->line++;
    tc_decisions_error(r, TC_EMALFORMED, "expected the first line, {\"turncoat\":…}; it is empty");
    return r->status;
}

static int compare_entries(const void *a, const void *b)
{
    const struct tc_decisions_entry *x = a, *y = b;
    if (x->m != y->m)
        return x->m < y->m ? -1 : 1;
    if (x->rank != y->rank)
        return x->rank < y->rank ? -1 : 1;
    if (x->item.decision != y->item.decision)
        return x->item.decision < y->item.decision ? -1 : 1;
    return x->line < y->line ? -1 : x->line > y->line;
}

static int fill_tape(struct tc_decisions_reader *r)
{
    struct tc_tape *tape = &r->out->tape;
    const struct tc_decisions_header *h = &r->out->header;
    uint32_t m = 0;
    uint64_t decision = 0;
    if (r->count > 0)
        qsort(r->entries, r->count, sizeof *r->entries, compare_entries);
    snprintf(tape->rule, sizeof tape->rule, "%s", h->rule);
    tape->kinds = h->kinds;
    tape->calls = h->calls;
    tape->always = h->always;
    tape->goes_on = h->goes_on;
    tape->late = h->late;
    int status = 0;
    for (size_t i = 0; status == 0 && i < r->count; i++) {
        struct tc_decisions_entry *e = &r->entries[i];
        r->line = e->line;
        if (e->m != m)
            status = tc_tape_add_moment(tape, &e->moment);
        m = e->m;
        /* Decisions are numbered without gaps. In a file without a last line, a gap ends what was written; otherwise a
         * line was removed by hand. */
        if (e->rank >= 4 && e->item.decision != ++decision) {
            if (!r->out->cut)
                tc_decisions_error(r, TC_EMALFORMED,
                                   "expected faults numbered without a gap, in the order of their moments");
            return r->status;
        }
        e->item.moment = tape->moment_count - 1;
        if (status == 0)
            status = tc_tape_add(tape, &e->item);
        if (status)
            tc_error_set(r->err, status, "%s:%u: %s", r->path, r->line, tc_error_text(status));
    }
    if (status == 0 && !r->out->cut && tape->choice_count != r->out->end.decisions)
        status = tc_error_set(r->err, TC_EMALFORMED, "%s: expected %llu faults, as its last line says, found %u",
                              r->path, (unsigned long long)r->out->end.decisions, tape->choice_count);
    return status;
}

int tc_decisions_read(const char *path, struct tc_decisions *out, struct tc_error *err)
{
    struct tc_decisions_reader r = {.path = path, .out = out, .err = err};
    memset(out, 0, sizeof *out);
    tc_tape_init(&out->tape);
    struct tc_json_lines lines;
    int status = tc_json_lines_open(&lines, path, err);
    if (status < 0)
        return status;
    tc_arena_init(&r.arena, TC_TAPE_BYTES_MAX);
    status = read_lines(&r, &lines);
    if (status == 0)
        status = fill_tape(&r);
    tc_json_lines_close(&lines);
    free(r.entries);
    tc_arena_free(&r.arena);
    return status;
}

void tc_decisions_free(struct tc_decisions *decisions)
{
    tc_tape_free(&decisions->tape);
}

int tc_decisions_content(const char *const *paths, size_t count, uint64_t *hash, struct tc_error *err)
{
    static uint8_t bytes[65536];
    *hash = 1;
    for (size_t i = 0; i < count; i++) {
        TC_AUTO_FILE file = paths[i][0] ? fopen(paths[i], "re") : NULL;
        if (paths[i][0] && !file)
            return tc_error_set(err, TC_EIO, "%s: %s", paths[i], strerror(errno));
        for (size_t n; file && (n = fread(bytes, 1, sizeof bytes, file)) > 0;)
            *hash = tc_random_mix_bytes(*hash, (struct tc_slice){bytes, n});
        if (file && ferror(file))
            return tc_error_set(err, TC_EIO, "%s: cannot be read", paths[i]);
    }
    return 0;
}
