/* lua/protocols/kaia.lua on what replica 0 of tests/targets/kaia (v1.0.3) sent and logged for block 1, in round 1.
 * golden/kaia-messages.txt has its proposal, prepare, commit and round change. */
#include "lua/host/config/scenario.h"
#include "proxy/wire/link/piece.h"
#include "sealed_fixture.h"

#include <sodium.h>

#define HASH "c4cf936cafbc4ba168be1eab1997ace02743bcdc3b8f2413c7029787fad368f6"

static const char script[] =
    "local kinds, second = { 'propose ', 'vote prepare', 'vote commit', 'view_change ' }, nil\n"
    "return attack 't' { summary = '.', kinds = 'all', traitors = { 0 }, on_message = function(c, m)\n"
    "  assert(m.kind .. ' ' .. m.phase == table.remove(kinds, 1) and m.view == 1 and m.sequence == 1)\n"
    "  assert(m.signer == 0 and m:verify() and not m:with { view = 2 }:verify())\n"
    "  assert(m.kind == 'view_change' or m.value == '" HASH "')\n"
    "  if m.kind == 'propose' then\n"
    "    second = m:perturb():sign(0)\n"
    "    assert(m:verify 'proposer_seal' and second:verify 'proposer_seal' and second.value ~= m.value)\n"
    "  elseif m.phase == 'commit' then\n"
    "    local vote, spoilt = m:vote_for(second):sign(0), m:spoil 'seal'\n"
    "    assert(m:verify 'seal' and vote:verify 'seal' and vote:verify() and vote.value == second.value)\n"
    "    assert(spoilt:verify() and not spoilt:verify 'seal')\n"
    "  end\n"
    "  return drop()\n"
    "end }";

static void open_kaia(struct chain *c)
{
    struct world *w = world_new(4);
    *c = (struct chain){.w = w};
    if (tc_protocol_named(TC_SOURCE_LUA_DIR, "kaia", &c->protocol, &w->err) != 0)
        fail_msg("%s", w->err.text);
    w->protocol = c->protocol->name;
    tc_keyring_free(w->keys);
    w->keys = tc_keyring_new(TC_SCHEME_ED25519);
    for (unsigned node = 0; node < 4; node++) {
        char text[65];
        uint8_t key[32];
        snprintf(text, sizeof text, "test validator %u", node);
        crypto_hash_sha256(key, (const uint8_t *)text, strlen(text));
        sodium_bin2hex(text, sizeof text, key, sizeof key);
        assert_int_equal(tc_keyring_add_foreign(w->keys, node, text_slice(text), &w->err), 0);
    }
    c->env = world_env(w);
    c->env.protocol = c->protocol;
    c->protocol->bind(c->protocol, &(struct tc_binding){&c->env, &w->ledger, record_in_ledger});
    tc_protocol_reset(c->protocol, 32);
}

/* Replica 2 relays the message. */
static void show_message(struct chain *c, const char *digits)
{
    uint8_t payload[1024];
    struct tc_piece piece = {.flags = TC_PIECE_MESSAGE, .name = text_slice("istanbul/17"), .payload.data = payload};
    struct tc_message m = {.from = 2, .to = 3};
    assert_int_equal(sodium_hex2bin(payload, sizeof payload, digits, strlen(digits), "\r\n", &piece.payload.len, NULL),
                     0);
    uint8_t *bytes = tc_arena_alloc(&c->w->messages, tc_piece_size(&piece));
    assert_non_null(bytes);
    tc_piece_write(&piece, bytes);
    const struct tc_slice frame = {bytes, tc_piece_size(&piece)};
    assert_int_equal(tc_protocol_decode(c->protocol, &c->env, frame, &c->w->messages, &m), 0);
    if (world_message(c->w, &m) != 0)
        fail_msg("%s", c->w->err.text);
    assert_int_equal(c->w->plan->verdict.verb, TC_DROP);
}

static void check_lines(struct chain *c)
{
    static const struct {
        const char *text;
        int decisions;
    } lines[] = {
        {"INFO[01/01,00:00:10 Z] [51] Successfully wrote mined block    num=1 hash=c4cf93…d368f6 txs=0", 1},
        {"INFO[01/01,00:00:10 Z] [5] Inserted a new block    number=1   hash=c4cf93…d368f6 txs=0 gas=0", 1},
        {"{\"hash\":\"0x" HASH "\",\"msg\":\"Inserted a new block\",\"number\":\"1\"}", 1},
        {"{\"hash\":\"0x" HASH "\",\"msg\":\"Successfully wrote mined block\",\"num\":1}", 1},
        {"INFO[01/01,00:00:10 Z] [24] Committed    number=1 hash=c4cf93…d368f6", 0},
    };
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        struct tc_observation o = {.node = i % 4};
        char digits[2 * TC_VALUE_SIZE + 1];
        assert_int_equal(
            tc_described_line(tc_described_of(c->protocol), text_slice(lines[i].text), &c->w->messages, &o, &c->w->err),
            lines[i].decisions);
        if (lines[i].decisions == 0)
            continue;
        assert_int_equal(o.executed.sequence, 1);
        assert_string_equal(sodium_bin2hex(digits, sizeof digits, o.executed.value.bytes, TC_VALUE_SIZE), HASH);
    }
}

static void messages_and_lines_name_one_block(void **state)
{
    struct chain c;
    char line[2048];
    open_kaia(&c);
    if (world_text(c.w, script) != 0 || world_begin(c.w) != 0)
        fail_msg("%s", c.w->err.text);
    FILE *file = fopen(TC_SOURCE_LUA_DIR "/../tests/golden/kaia-messages.txt", "r");
    assert_non_null(file);
    for (int i = 0; i < 4; i++) {
        assert_non_null(fgets(line, sizeof line, file));
        show_message(&c, line);
    }
    fclose(file);
    check_lines(&c);
    c.protocol->unbind(c.protocol, &c.env);
    world_free(c.w);
}

static void assert_timeouts(const char *key, uint64_t timeout_s, uint64_t timeout_max_s)
{
    static struct tc_scenario scenario;
    struct tc_error err = {0};
    char path[64], text[256];
    snprintf(text, sizeof text,
             "return scenario 's' { summary = '.', cluster = cluster { protocol = 'kaia', n = 4, %s,"
             " address = function(id) return '127.0.0.1:700' .. id end } }",
             key);
    write_file(path, text);
    const int rc = tc_scenario_load(TC_SOURCE_LUA_DIR, path, &scenario, &err);
    unlink(path);
    if (rc != 0)
        fail_msg("%s", err.text);
    assert_int_equal(scenario.cluster.cluster.view_timeout_ns, timeout_s * 1000000000);
    assert_int_equal(scenario.cluster.cluster.view_timeout_max_ns, timeout_max_s * 1000000000);
}

static void a_cluster_file_overrides_the_defaults(void **state)
{
    assert_timeouts("view_timeout_max = 99", 10, 99);
    assert_timeouts("view_timeout = 30", 30, 78);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(messages_and_lines_name_one_block),
                                       cmocka_unit_test(a_cluster_file_overrides_the_defaults)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
