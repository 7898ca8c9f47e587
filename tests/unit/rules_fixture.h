/* A protocol of JSON lines with the rules under test, and histories of it as text. A history has one event a line:
 *
 *   0>1 {…}    replica 0 sends the message, and replica 1 is offered it; 0>* goes to all others
 *   0-1 {…}    it is sent, and lost
 *   0!1 {…}    an attack makes it
 *   1= 7 a     replica 1 decides the value a at sequence number 7
 *   1 wiped    replica 1 starts again without its data
 *
 * Messages are written with ' for ". */
#ifndef TC_RULES_FIXTURE_H
#define TC_RULES_FIXTURE_H

#include "lua/host/config/protocol_read.h"
#include "proxy/protocol/powers.h"
#include "proxy/wire/described/parts.h"

#include "described_fixture.h" /* last: its `arena` would be shadowed */

#define RULES_ROWS                                                                                                     \
    "local slot = { view = 'v', sequence = 's', value = 'x' }\n"                                                       \
    "return protocol 'rules' { schema = json {}, frame = delimited '\\n', type = 't',\n"                               \
    "  leader = function(view, n) return view %% n end, says = {\n"                                                    \
    "    p = propose(slot, { carries = { qc = 'qc' } }), prepare = vote('prepare', slot),\n"                           \
    "    commit = vote('commit', slot), qc = certificate('prepare', slot, { signers = 'by[]' }),\n"                    \
    "    vc = view_change { view = 'v'%s }, nv = new_view { view = 'v' }, state = sync {}, ping = other {} },\n"       \
    "  %s }"

/* With epochs, and with certificates in view changes, which proposals carry. */
#define TWO_CHAIN_ROWS                                                                                                 \
    "local slot = { epoch = 'e', view = 'v', value = 'x' }\n"                                                          \
    "return protocol 'rules' { schema = json {}, frame = delimited '\\n', type = 't', leader = 'who proposes', says "  \
    "= {\n"                                                                                                            \
    "    p = propose(slot, { carries = { qc = 'qc', ['tc[]'] = 'vc' } }), prepare = vote('prepare', slot),\n"          \
    "    qc = certificate('prepare', slot, { signers = 'by[]' }),\n"                                                   \
    "    vc = view_change { epoch = 'e', view = 'v', signer = 'by', carries = { qc = 'qc' } } }, %s }"

#define STATEMENT(type, v, s, x) "{'t':'" type "','v':" #v ",'s':" #s ",'x':'" #x "'"
#define PROPOSE(v, s, x)         STATEMENT("p", v, s, x) "}\n"
#define PREPARE(v, s, x)         STATEMENT("prepare", v, s, x) "}\n"
#define COMMIT(v, s, x)          STATEMENT("commit", v, s, x) "}\n"
#define CHANGE(v)                "{'t':'vc','v':" #v "}\n"

struct outcome {
    uint64_t breaches, judged, unjudged, late, unexplained;
    char rule[32], cause[32], text[512], section[320], undescribed[64]; /* of the first breach */
    uint16_t replica;
    bool binds_wiped;
};

struct trial {
    const struct tc_protocol *protocol;
    struct tc_protocol_env env;
    struct tc_powers *powers;
    struct tc_justifier *justifier;
    struct outcome outcome;
};

/* `entries` stand in the protocol's table, on its line 7. Rounds need the sequence number of a view change. */
static inline int read_rules(const char *entries, const struct tc_protocol **protocol, struct tc_error *err)
{
    char text[2048], path[128];
    const bool has_rounds = strstr(entries, "tendermint") || strstr(entries, "ibft");
    if (strstr(entries, "diem"))
        snprintf(text, sizeof text, TWO_CHAIN_ROWS, entries);
    else
        snprintf(text, sizeof text, RULES_ROWS, has_rounds ? ", sequence = 's'" : "", entries);
    struct tc_protocol_file *file;
    write_text("rules.lua", text, path);
    const int rc = tc_protocol_file_open(TC_SOURCE_LUA_DIR, path, "", &file, err);
    unlink(path);
    *protocol = rc == 0 ? &tc_described_new(&file->description)->base : NULL;
    return rc;
}

/* The same, and they have no mistake. */
static inline const struct tc_protocol *read_right(const char *entries)
{
    const struct tc_protocol *protocol;
    struct tc_error err = {0};
    if (read_rules(entries, &protocol, &err) == 0 && protocol)
        return protocol;
    fail_msg("%s", err.text);
    abort();
}

static inline void free_rules(const struct tc_protocol *protocol)
{
    protocol->free_clone((struct tc_protocol *)protocol);
}

static inline void note_breach(void *self, const struct tc_breach *breach)
{
    struct outcome *outcome = self;
    if (outcome->breaches++ > 0)
        return;
    outcome->binds_wiped = breach->binds_wiped;
    outcome->replica = breach->replica;
    snprintf(outcome->rule, sizeof outcome->rule, "%s", breach->rule);
    snprintf(outcome->cause, sizeof outcome->cause, "%s", breach->cause ? breach->cause : "");
    snprintf(outcome->text, sizeof outcome->text, "%s", breach->text);
    snprintf(outcome->section, sizeof outcome->section, "%s", breach->section);
}

/* `is_started`: turncoat saw the replicas' processes begin. */
static inline void trial_begin(struct trial *t, const char *entries, bool is_started, bool is_passive)
{
    *t = (struct trial){.protocol = read_right(entries)};
    t->env = (struct tc_protocol_env){.cluster = &cluster, .protocol = t->protocol, .is_passive = is_passive};
    assert_int_equal(tc_powers_open(t->protocol, &cluster, NULL, &t->powers), 0);
    t->env.powers = t->powers;
    t->justifier = t->protocol->justifier->create(&t->env, note_breach, &t->outcome);
    assert_non_null(t->justifier);
    for (uint16_t node = 0; is_started && node < (uint16_t)cluster.n; node++)
        t->protocol->justifier->observed(
            t->justifier, &(struct tc_observation){.kind = TC_OBS_NODE_UP, .node = node, .incarnation = 1});
}

static inline void trial_message(struct trial *t, uint16_t from, char how, uint16_t to, struct tc_slice frame)
{
    struct tc_message m = {.from = from, .to = to, .touched = how == '!'};
    tc_arena_reset(&arena);
    (void)tc_protocol_decode(t->protocol, &t->env, frame, &arena, &m);
    if (how != '!')
        t->protocol->justifier->sent(t->justifier, from, &m);
    if (how != '-')
        t->protocol->justifier->delivered(t->justifier, to, &m, how != '!');
}

static inline void trial_line(struct trial *t, char *line, size_t len)
{
    const uint16_t from = (uint16_t)(line[0] - '0');
    if (strcmp(line + 1, " wiped\n") == 0) {
        const struct tc_observation up = {.kind = TC_OBS_NODE_UP, .node = from, .incarnation = 2, .erased_by = TC_WIPE};
        t->protocol->justifier->observed(t->justifier, &up);
        return;
    }
    if (line[1] == '=') {
        struct tc_observation decision = {.kind = TC_OBS_EXECUTED, .node = from};
        char *value;
        decision.executed.sequence = strtoull(line + 2, &value, 10);
        tc_value_read_bytes((struct tc_slice){(const uint8_t *)value + 1, strcspn(value + 1, "\n")},
                            &decision.executed.value);
        t->protocol->justifier->observed(t->justifier, &decision);
        return;
    }
    for (size_t i = 0; i < len; i++)
        line[i] = (char)(line[i] == '\'' ? '"' : line[i]);
    for (uint16_t to = 0; to < (uint16_t)cluster.n; to++)
        if (line[2] == '*' ? to != from : to == line[2] - '0')
            trial_message(t, from, line[1], to, (struct tc_slice){(const uint8_t *)line + 4, len - 4});
}

static inline void trial_play(struct trial *t, const char *history)
{
    for (const char *end; (end = strchr(history, '\n')); history = end + 1) {
        char line[512];
        const size_t len = (size_t)(end + 1 - history);
        assert_in_range(len, 5, sizeof line - 1);
        snprintf(line, sizeof line, "%.*s", (int)len, history);
        trial_line(t, line, len);
    }
}

static inline struct outcome trial_end(struct trial *t)
{
    const struct tc_justifier_ops *ops = t->protocol->justifier;
    const char *undescribed = ops->undescribed(t->justifier);
    ops->counts(t->justifier, &t->outcome.judged, &t->outcome.unjudged, &t->outcome.late);
    snprintf(t->outcome.undescribed, sizeof t->outcome.undescribed, "%s", undescribed ? undescribed : "");
    t->outcome.unexplained = ops->unexplained(t->justifier);
    ops->destroy(t->justifier);
    tc_powers_free(t->powers);
    free_rules(t->protocol);
    return t->outcome;
}

static inline struct outcome judge_history(const char *entries, const char *history)
{
    struct trial t;
    trial_begin(&t, entries, true, false);
    trial_play(&t, history);
    return trial_end(&t);
}

#endif
