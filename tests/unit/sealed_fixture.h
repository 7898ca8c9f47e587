/* A chain in JSON with inner signatures, signers that keys tell, and three names for a block. A script makes its
 * messages, and the test then shows them to the oracles. Replica i has the secret key i + 1. */
#ifndef TC_SEALED_FIXTURE_H
#define TC_SEALED_FIXTURE_H

#include "lua/host/config/protocol_file.h"
#include "oracles/judge/judge.h"
#include "proxy/wire/described/described.h"
#include "script_fixture.h"

#define SEALED_FRAMES_MAX 16

/* The first %s changes the table `p`. */
#define SEALED_PROTOCOL                                                                                                \
    "local function eth(t) t.as = t.into and 'hex'; return ecdsa('secp256k1', 'keccak-256', 'recoverable', t) end\n"   \
    "local function in_round(m, c) return sha256(c.value .. c.view) end\n"                                             \
    "local function seal(t) t.name, t.into = 'seal', 'seal'; return { eth(t) } end\n"                                  \
    "local function value(m, c) return c.value end\n"                                                                  \
    "local slot, own = { view = 'v', sequence = 's', signer = 'by' }, { view = 'v', sequence = 's' }\n"                \
    "local p = { schema = json {}, frame = delimited '\\n', type = 't', node = 'address', rules = ibft {},\n"          \
    "  sign = eth { over = without 'sig', into = 'sig' }, second = function(m) m.block = '2' .. m.block end,\n"        \
    "  decided = log('(%%x*)%%.(%%x*) ?(%%a*)', function(first, last, name) return { sequence = 1,\n"                  \
    "    named = name ~= '' and name or nil,\n"                                                                        \
    "    value = last == '' and from_hex(first) or prefix(from_hex(first), from_hex(last)) } end), says = {\n"         \
    "  p = propose(slot, { value = function(m) return sha256(m.block) end,\n"                                          \
    "    names = { header = function(m) return sha256(m.v .. m.block) end },\n"                                        \
    "    inner = { eth { name = 'author', by = 'any', over = function(m) return m.block:match '^%%w*' end,\n"          \
    "      read = function(m) return from_hex(m.block:match '|(.*)') end,\n"                                           \
    "      write = function(m, c) m.block = m.block:match '^%%w*|' .. hex(c.signature) end } } }),\n"                  \
    "  prepare = vote('prepare', own, { signer = 'of signature', value = 'x', named = in_round }),\n"                  \
    "  commit = vote('commit', slot, { value = 'x', named = 'header', inner = seal { over = 'x' } }),\n"               \
    "  bare = vote('commit', slot, { value = 'of seal', inner = seal { over = value } }),\n"                           \
    "  plain = vote('commit', slot, { value = 'x', inner = seal { over = value, named = 'header' } }),\n"              \
    "  qc = certificate('commit', own, { value = 'x', signers = 'of signature',\n"                                     \
    "    sign = eth { over = value, into = 'seals[]' } }),\n"                                                          \
    "  proof = certificate('commit', slot, { carries = { a = 'commit' } }),\n"                                         \
    "  vc = view_change(slot, { carries = { a = 'prepare', b = 'p' } }) } }\n"                                         \
    "%s\nreturn protocol 'sealed-%u' (p)"

/* P is a proposal of replica 0, and Q its second one. Replica 3 is no traitor. */
#define SEALED_ATTACK                                                                                                  \
    "return attack 't' { summary = '.', kinds = 'all', traitors = { 0, 1, 2 }, on_message = function(c, m)\n"          \
    "  local P = m:sign(0); local Q = P:perturb():sign(0)\n"                                                           \
    "  local function vote(t, by, proposal) return m:with { t = t }:vote_for(proposal or P):sign(by) end\n"            \
    "  %s\nend }"

struct chain {
    struct world *w;
    const struct tc_protocol *protocol;
    struct tc_protocol_env env;
    struct tc_judge *judge;
    struct tc_slice frames[SEALED_FRAMES_MAX]; /* that the script has returned */
    uint64_t events;
};

static inline bool record_in_ledger(void *ledger, uint16_t node)
{
    struct tc_error ignored = {0};
    return tc_ledger_sign(ledger, node, &ignored) == 0;
}

static inline struct tc_slice text_slice(const char *text)
{
    return (struct tc_slice){(const uint8_t *)text, strlen(text)};
}

static inline int chain_describe(const char *change, const struct tc_protocol **protocol, struct tc_error *err)
{
    static unsigned count;
    char text[4096], path[64];
    snprintf(text, sizeof text, SEALED_PROTOCOL, change, ++count);
    write_file(path, text);
    const int rc = tc_protocol_file_load(TC_SOURCE_LUA_DIR, path, "", protocol, err);
    unlink(path);
    return rc;
}

static inline void chain_observe(struct chain *c, struct tc_observation o)
{
    o.id = o.time_ns = ++c->events;
    o.incarnation = 1;
    o.text = "";
    tc_judge_observe(c->judge, &o);
}

static inline void chain_open(struct chain *c, const char *change)
{
    struct world *w = world_new(4);
    char key[65];
    *c = (struct chain){.w = w};
    if (chain_describe(change, &c->protocol, &w->err) != 0)
        fail_msg("%s", w->err.text);
    w->protocol = c->protocol->name;
    tc_keyring_free(w->keys);
    w->keys = tc_keyring_new(TC_SCHEME_ED25519);
    for (unsigned node = 0; node < 4; node++) {
        snprintf(key, sizeof key, "%064x", node + 1);
        assert_int_equal(tc_keyring_add_foreign(w->keys, node, text_slice(key), &w->err), 0);
    }
    c->env = world_env(w);
    c->env.protocol = c->protocol;
    const struct tc_binding binding = {&c->env, &w->ledger, record_in_ledger};
    c->protocol->bind(c->protocol, &binding);
    tc_protocol_reset(c->protocol, 32);
    c->judge = tc_judge_new(&(struct tc_judge_config){
        .protocol = c->protocol, .env = c->env, .has_messages = true, .has_executions = true, .links_complete = true});
    for (uint16_t node = 0; node < 4; node++)
        chain_observe(c, (struct tc_observation){.kind = TC_OBS_NODE_UP, .node = node});
    chain_observe(c, (struct tc_observation){.kind = TC_OBS_FAULTS, .faults.signed_for.words = {1}});
}

static inline void chain_close(struct chain *c)
{
    tc_judge_free(c->judge);
    c->protocol->unbind(c->protocol, &c->env);
    world_free(c->w);
}

/* Runs the Lua statements on an unsigned proposal that has the fields of all types. */
static inline void chain_run(struct chain *c, const char *body)
{
    static const char line[] =
        "{\"a\":null,\"b\":null,\"seals\":[\"\"],"
        "\"t\":\"p\",\"v\":0,\"s\":1,\"by\":\"0x7E5F4552091A69125d5DfCb7b8C2659029395Bdf\",\"x\":\""
        "1111111111111111111111111111111111111111111111111111111111111111\",\"block\":\"a|\",\"seal\":\"\",\"sig\":"
        "\"\"}\n";
    struct world *w = c->w;
    struct tc_message m = {.to = 3, .touched = true};
    char text[4096];
    snprintf(text, sizeof text, SEALED_ATTACK, body);
    assert_int_equal(tc_protocol_decode(c->protocol, &c->env, text_slice(line), &w->messages, &m), 0);
    if (world_text(w, text) != 0 || world_begin(w) != 0 || world_message(w, &m) != 0)
        fail_msg("%s", w->err.text);
    if (w->plan->check_count > 0)
        fail_msg("%s", w->plan->checks[0].why);
    for (uint32_t i = 0; i < w->plan->verdict.frame_count && i < SEALED_FRAMES_MAX; i++)
        c->frames[i] = tc_arena_copy(&w->messages, w->plan->verdict.frames[i]);
}

static inline void check_script(const char *change, const char *body)
{
    struct chain c;
    chain_open(&c, change);
    chain_run(&c, body);
    chain_close(&c);
}

/* Decodes a frame as the engine does, and delivers it to all other replicas. Those from replica 0 are forged. */
static inline struct tc_message chain_send(struct chain *c, size_t frame, uint16_t from)
{
    struct tc_message m = {.from = from, .touched = from == 0};
    assert_int_equal(c->protocol->decode(c->protocol, c->frames[frame], &c->w->messages, &m), 0);
    m.touched = false;
    c->protocol->attribute(c->protocol, &c->env, &m);
    m.touched = from == 0;
    for (m.to = 0; m.to < 4; m.to++)
        if (m.to != from)
            chain_observe(
                c, (struct tc_observation){.kind = TC_OBS_MESSAGE, .node = from, .message = {&m, from != 0, true}});
    return m;
}

/* Sends the frames in order, each from the replica that its digit names, and lets replica 1 decide the value of the
 * frame `decided` (-1: nothing). Returns the number of the oracle's findings. */
static inline uint64_t count_findings(const char *oracle, const char *body, const char *senders, int decided)
{
    struct tc_observation decision = {.kind = TC_OBS_EXECUTED, .node = 1, .executed.sequence = 1};
    struct chain c;
    size_t at = 0;
    chain_open(&c, "");
    chain_run(&c, body);
    for (int i = 0; senders[i]; i++) {
        const struct tc_message m = chain_send(&c, (size_t)i, (uint16_t)(senders[i] - '0'));
        if (i == decided)
            decision.executed.value = m.statements[0].value;
    }
    if (decided >= 0)
        chain_observe(&c, decision);
    tc_judge_finish(c.judge, c.events);
    while (strcmp(tc_judge_get(c.judge, at)->oracle->name, oracle) != 0)
        at++;
    const uint64_t count = tc_judge_get(c.judge, at)->finding_total;
    chain_close(&c);
    return count;
}

#endif
