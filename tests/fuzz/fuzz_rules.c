/* Arbitrary histories for the justifier of described protocols: the first byte chooses the rules, and each further four
 * are a message or a decision. Whatever they are, it ends, stays within its memory, and words its findings. */
#include "lua/host/config/protocol_file.h"
#include "proxy/wire/described/parts.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define EVENT_BYTES 4

static const char *const rules[] = {
    "pbft { reports = 'in[]', adopts = 'in[]', window = 2 }",
    "pbft { enter = carried 'view_change', commit = any { quorum 'prepare', later 'new_view', some 'commit' } }",
    "ibft { reports = 'in[]' }",
    "tendermint { phases = { 'prepare', 'commit' }, justify = 'u' }",
    "hotstuff { parent = 'y', adopts = true, enter = previous 'anything' }",
    "hotstuff { commit = quorum 'prepare', decide = quorum 'commit', lock = 'commit', leaves = true }",
};
#define RULES_COUNT (sizeof rules / sizeof *rules)

static const struct tc_protocol *protocols[RULES_COUNT];
static const struct tc_cluster cluster = {.id = "fuzz", .n = 4, .f = 1};

static const struct tc_protocol *load_rules(size_t index)
{
    char path[] = "/tmp/tc-fuzz-rules-XXXXXX";
    const int fd = mkstemp(path);
    const struct tc_protocol *protocol = NULL;
    struct tc_error err = {0};
    if (fd < 0)
        abort();
    dprintf(fd,
            "local slot = { view = 'v', sequence = 's', value = 'x' }\n"
            "return protocol 'rules%zu' { schema = json {}, frame = delimited '\\n', type = 't',\n"
            "  leader = function(view, n) return view %% n end, rules = %s, says = {\n"
            "    p = propose(slot, { carries = { qc = 'qc' } }), prepare = vote('prepare', slot),\n"
            "    commit = vote('commit', slot), qc = certificate('prepare', slot, { signers = 'by[]' }),\n"
            "    vc = view_change { view = 'v', sequence = 's', carries = { qc = 'qc' } },\n"
            "    nv = new_view { view = 'v', sequence = 's' }, state = sync {} } }",
            index, rules[index]);
    close(fd);
    if (tc_protocol_file_load(TC_SOURCE_LUA_DIR, path, "", &protocol, &err) != 0) {
        fprintf(stderr, "%s\n", err.text);
        abort();
    }
    unlink(path);
    return protocol;
}

static void take_breach(void *self, const struct tc_breach *breach)
{
    if (breach->replica >= cluster.n || !breach->rule || !breach->text[0])
        abort();
}

/* Small numbers, and one at each end of what the store keeps. */
static unsigned long long find_number(unsigned bits)
{
    return bits < 6 ? bits : bits == 6 ? 1026 : INT64_MAX;
}

static int write_message(char *text, size_t size, const uint8_t *event)
{
    static const char *const types[] = {"p", "prepare", "commit", "qc", "vc", "nv", "state", "unknown"};
    const unsigned long long view = find_number(event[1] & 7), sequence = find_number(event[1] >> 3 & 7),
                             earlier = find_number(event[2] & 7);
    const int value = 'a' + (event[1] >> 6), other = 'a' + (event[2] >> 3 & 3);
    char inner[128];
    snprintf(inner, sizeof inner, "{\"v\":%llu,\"s\":%llu,\"x\":\"%c\",\"by\":[0,1,%d]}", earlier, sequence, other,
             event[2] >> 5);
    return snprintf(
        text, size,
        "{\"t\":\"%s\",\"v\":%llu,\"s\":%llu,\"x\":\"%.*s\",\"y\":\"%c\",\"u\":%llu,\"%s\":%s,\"%s\":[%s]}\n",
        types[event[0] >> 5], view, sequence, event[3] >> 7 ? 0 : 1, (const char[]){(char)value}, other, earlier,
        event[3] & 1 ? "qc" : "a", inner, event[3] & 2 ? "in" : "b", inner);
}

static void play(const struct tc_protocol_env *env, struct tc_justifier *j, const uint8_t *event,
                 struct tc_arena *arena)
{
    const struct tc_justifier_ops *ops = env->protocol->justifier;
    struct tc_message m = {.from = event[0] & 3, .to = event[0] >> 2 & 3, .touched = event[0] >> 4 & 1};
    char text[512];
    const struct tc_slice frame = {(const uint8_t *)text, (size_t)write_message(text, sizeof text, event)};
    tc_arena_reset(arena);
    if (tc_protocol_decode(env->protocol, env, frame, arena, &m) != 0)
        abort();
    if (m.from == m.to) {
        struct tc_observation o = {.kind = m.touched ? TC_OBS_NODE_UP : TC_OBS_EXECUTED, .node = m.from};
        o.executed.sequence = m.statements[0].sequence;
        o.executed.value = m.statements[0].value;
        ops->observed(j, &o);
        return;
    }
    if (!m.touched)
        ops->sent(j, m.from, &m);
    ops->delivered(j, m.to, &m, !m.touched);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    const size_t index = (data[0] & 0x7fu) % RULES_COUNT;
    if (!protocols[index])
        protocols[index] = load_rules(index);
    const struct tc_protocol_env env = {.cluster = &cluster, .protocol = protocols[index], .is_passive = data[0] >> 7};
    struct tc_arena arena;
    tc_arena_init(&arena, (size_t)1 << 20);
    tc_described_reset(tc_described_of(env.protocol), 0);
    struct tc_justifier *j = env.protocol->justifier->create(&env, take_breach, NULL);
    for (size_t at = 1; j && at + EVENT_BYTES <= size; at += EVENT_BYTES)
        play(&env, j, data + at, &arena);
    env.protocol->justifier->destroy(j);
    tc_arena_free(&arena);
    return 0;
}
