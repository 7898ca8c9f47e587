/* The reference PBFT as tests/lib/pbft.lua describes it, beside the built-in one: of every message of a run with a view
 * change both say the same, encode the same bytes, and find the signature right. */
#include "../lib/cluster.h"
#include "described_fixture.h"
#include "proxy/wire/keys/keys.h"
#include "reference/pbft/protocol.h"

#define MS          UINT64_C(1000000)
#define CHECKED_MAX 300 /* signatures: the others cost only time */

struct comparison {
    const struct tc_protocol *described;
    const struct tc_protocol_env *lab_env;
    uint64_t messages, checked;
    uint64_t by_kind[TC_KIND_COUNT];
    char difference[256]; /* "": none */
};

static bool is_same_place(const struct tc_statement *a, const struct tc_statement *b)
{
    return a->kind == b->kind && a->phase == b->phase && a->signer == b->signer && a->has_view == b->has_view &&
           a->view == b->view && a->has_sequence == b->has_sequence && a->sequence == b->sequence;
}

/* The built-in protocol knows more: the null request, and digests of requests and view changes. */
static bool is_same_value(const struct tc_statement *built_in, const struct tc_statement *described)
{
    if (built_in->value.state != TC_VALUE_BYTES || described->value.state != TC_VALUE_BYTES)
        return described->value.state == TC_VALUE_ABSENT || built_in->value.state == TC_VALUE_NIL;
    return memcmp(built_in->value.bytes, described->value.bytes, TC_VALUE_SIZE) == 0;
}

static bool is_same_slice(struct tc_slice a, struct tc_slice b)
{
    return a.len == b.len && memcmp(a.data, b.data, a.len) == 0;
}

/* What differs between the two, or NULL. */
static const char *compare_messages(struct comparison *c, const struct tc_message *built_in,
                                    const struct tc_message *described)
{
    const struct tc_statement *a = &built_in->statements[0], *b = &described->statements[0];
    struct tc_slice frame;
    c->by_kind[b->kind]++;
    if (b->type == 0) /* not described */
        return NULL;
    if (!is_same_place(a, b))
        return "kind, view, sequence or signer";
    if (!is_same_value(a, b))
        return "value";
    if (!is_same_slice(a->body, b->body) || !is_same_slice(a->signature, b->signature))
        return "signature";
    if (c->described->encode(c->described, described, &arena, &frame) != 0 || !is_same_slice(frame, built_in->frame))
        return "encoding";
    if (c->checked < CHECKED_MAX && ++c->checked && c->described->verify(c->described, &env, b) != 0)
        return "verification";
    return NULL;
}

static void see_message(void *self, uint16_t from, uint16_t to, struct tc_slice frame)
{
    struct comparison *c = self;
    struct tc_message built_in = {.from = from, .to = to}, described = built_in;
    tc_arena_reset(&arena);
    const int rc = tc_protocol_decode(&tc_pbft, c->lab_env, frame, &arena, &built_in);
    const int other = tc_protocol_decode(c->described, &env, frame, &arena, &described);
    const char *what = rc != 0 || other != 0 ? "decoding" : compare_messages(c, &built_in, &described);
    c->messages++;
    if (what && !c->difference[0])
        snprintf(c->difference, sizeof c->difference, "%s of a %s from %d differs", what, built_in.type, from);
}

/* The lab's public keys, as a user's cluster file would name them. */
static struct tc_keyring *copy_keys(const struct tc_protocol_env *lab_env)
{
    struct tc_keyring *keys = tc_keyring_new(TC_SCHEME_ED25519);
    struct tc_error err = {0};
    for (uint32_t node = 0; node < TC_CLIENT_FIRST + 2; node++) {
        const uint8_t *key = tc_keyring_public(lab_env->keys, node);
        char text[2 * TC_PUBLIC_KEY_SIZE + 1];
        for (size_t i = 0; key && i < TC_PUBLIC_KEY_SIZE; i++)
            snprintf(text + 2 * i, 3, "%02x", key[i]);
        if (key)
            assert_int_equal(tc_keyring_add_foreign_public(keys, node, slice_of(text), &err), 0);
    }
    return keys;
}

static void test_described_pbft(void **state)
{
    struct comparison c = {0};
    struct tc_error err = {0};
    struct tc_lab_options options = {.scheme = TC_SCHEME_ED25519,
                                     .seed = 5,
                                     .retry_ns = 300 * MS,
                                     .cluster = {.id = "lab",
                                                 .n = 4,
                                                 .f = 1,
                                                 .client_count = 2,
                                                 .checkpoint_interval = 8,
                                                 .window = 16,
                                                 .batch_max = 4,
                                                 .pipeline_max = 4,
                                                 .view_timeout_ns = 200 * MS,
                                                 .view_timeout_max_ns = 3200 * MS},
                                     .network = {.latency_min_ns = MS / 10, .latency_max_ns = MS},
                                     .watch = {.sent = see_message, .self = &c}};
    const int rc =
        tc_protocol_file_load(TC_SOURCE_LUA_DIR, TC_SOURCE_DIR "/tests/lib/pbft.lua", "", &c.described, &err);
    if (rc != 0)
        fail_msg("%s", err.text);
    struct tc_lab *lab = tc_lab_new(&options);
    c.lab_env = tc_lab_env(lab);
    cluster = options.cluster;
    env.keys = copy_keys(c.lab_env);
    tc_lab_load(lab, 0, 10);
    tc_lab_load(lab, 1, 10);
    tc_lab_run(lab, 1000 * MS);
    tc_lab_crash(lab, 0);
    tc_lab_load(lab, 0, 5);
    tc_lab_run(lab, 4000 * MS);
    assert_null(tc_lab_failure(lab));
    assert_string_equal(c.difference, "");
    assert_true(c.messages > 300 && c.checked == CHECKED_MAX);
    assert_true(c.by_kind[TC_KIND_PROPOSE] && c.by_kind[TC_KIND_VOTE] && c.by_kind[TC_KIND_CHECKPOINT]);
    assert_true(c.by_kind[TC_KIND_VIEW_CHANGE] && c.by_kind[TC_KIND_NEW_VIEW]);
    tc_lab_free(lab);
    tc_keyring_free(env.keys);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_described_pbft),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
