/* Arbitrary bytes as messages of described protocols: the first byte chooses the description. What decodes is encoded
 * as it came; fields that are written, signatures, second proposals and votes give messages that decode, or an error.
 */
#include "lua/host/config/protocol_file.h"
#include "proxy/protocol/alter.h"
#include "proxy/protocol/crypto.h"
#include "proxy/protocol/fields.h"
#include "proxy/wire/described/described.h"
#include "proxy/wire/keys/keys.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define MEMORY_MAX ((size_t)16 << 20)

static const char *const texts[] = {
    "return protocol \"lines\" { schema = json { }, frame = delimited \"\\n\", type = \"t\", sender = \"by\",\n"
    "  sign = hmac { as = \"base64\", into = \"mac\", over = function(m, c) return c.id .. encode(m) end },\n"
    "  says = { p = propose { view = \"v\", sequence = \"a[2].s\", value = \"x\" },\n"
    "           v = vote(\"prepare\", { view = \"of value\", sequence = \"a[].s\", value = \"x\" }) },\n"
    "  second = function(m, c) m.x = hex(sha256(encode(m) .. c.random)) end }",

    "return protocol \"structs\" { frame = length { bytes = 2, order = \"little\", adds = 3, before = 1, trailer = 1,\n"
    "                                              head = \"kind: u8, from: u16\" },\n"
    "  schema = layout(\"borsh\", [[ struct Vote { view: u64, value: [u8; 32], by: Option<u16> }\n"
    "                               struct Proposal { view: u64, block: Vec<u8>, votes: Vec<Vote> }\n"
    "                               enum Message { Proposal(Proposal), Vote(Vote), Text(String) } ]]),\n"
    "  message = \"Message\", sender = \"frame.from\", node = function(i) return i + 1 end,\n"
    "  says = { Proposal = propose { view = \"view\", sequence = \"view\", value = function(m) return sha256(m.block) "
    "end },\n"
    "           Vote = vote(\"commit\", { view = \"view\", value = \"value\", signer = \"by\" }) },\n"
    "  second = function(m) m.block = m.block .. \"'\" end }",

    "return protocol 'functions' { frame = custom { size = function(b) return 1 + b:byte() end,\n"
    "    open = function(f) return f:sub(3), { kind = f:byte(2) } end,\n"
    "    close = function(payload, head) return string.char(#payload + 1, head.kind) .. payload end },\n"
    "  decode = function(payload) return { all = from_der(payload) } end,\n"
    "  encode = function(m) local all = {}; for i, v in pairs(m.all) do all[i] = v end; return der(all) end,\n"
    "  type = function(m, c) return c.frame.kind end,\n"
    "  says = { propose { view = 'all[1]', value = 'all[2]' }, vote('commit', { view = 'all[1]', value = 'all[2]' }) "
    "},\n"
    "  second = function(m) m.all[2] = sha256(m.all[2]) end }",

    "return protocol 'nested' { schema = json { }, frame = delimited '\\n', type = 't', sender = 'by', null = 'none',\n"
    "  members = { [0] = { 0, 1, 2 }, [2] = { 1, 2, 3 } }, says = {\n"
    "  p = propose { epoch = 'e', view = 'v', sequence = 's', value = 'x', parent = 'up', carries = { q = 'q' } },\n"
    "  v = vote { epoch = 'e', view = 'v', sequence = 's', value = 'x', phase = 'k', phases = { 'echo', R = 'ready' } "
    "},\n"
    "  q = certificate('echo', { view = 'v', value = 'x', signers = bitmap('bits', { order = 'big' }),\n"
    "                            sign = hmac { over = 'x', into = 'macs[]' } }),\n"
    "  c = view_change { view = 'v', carries = { any = true, proof = certificate('ready', { carries = { votes = 'v' } "
    "}),\n"
    "    ['.'] = vote('commit', { when = 'x', view = 'of carrier', value = 'x', signer = 'of carrier' }) } } } }",
};

static const struct tc_protocol *protocols[1 + sizeof texts / sizeof *texts];
static struct tc_cluster cluster = {.id = "fuzz", .n = 4, .f = 1};
static struct tc_protocol_env env = {.cluster = &cluster};

static void must(bool held)
{
    if (!held)
        abort();
}

static const struct tc_protocol *load_file(const char *path)
{
    const struct tc_protocol *protocol;
    struct tc_error err = {0};
    if (tc_protocol_file_load(TC_SOURCE_LUA_DIR, path, "", &protocol, &err) == 0)
        return protocol;
    fprintf(stderr, "%s\n", err.text);
    abort();
}

static void load_protocols(void)
{
    char path[64];
    struct tc_error err = {0};
    must(sodium_init() >= 0);
    protocols[0] = load_file(TC_SOURCE_DIR "/tests/lib/pbft.lua");
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        snprintf(path, sizeof path, "/tmp/tc-fuzz-described-%ld-%zu.lua", (long)getpid(), i);
        FILE *file = fopen(path, "wb");
        must(file && fputs(texts[i], file) >= 0 && fclose(file) == 0);
        protocols[i + 1] = load_file(path);
        unlink(path);
    }
    env.keys = tc_keyring_new(TC_SCHEME_ED25519);
    const struct tc_slice secret = {(const uint8_t *)"11112222333344445555666677778888aaaabbbbccccddddeeeeffff00009999",
                                    64};
    for (uint32_t node = 0; node < 4; node++)
        must(env.keys && tc_keyring_add_foreign(env.keys, node, secret, &err) == 0);
}

/* What the functions of a protocol return is 0 with a message that decodes, or an error. */
static void check_made(int rc, const struct tc_message *made)
{
    must(rc < 0 || (rc == 0 && made->decoded && made->statement_count > 0));
}

static void make_others(const struct tc_protocol *p, const struct tc_message *m, struct tc_arena *arena)
{
    struct tc_message out = {0};
    struct tc_error err = {0};
    check_made(p->sign(p, &env, m, 1, arena, &out), &out);
    check_made(p->vote_for(p, m, m, arena, &out), &out);
    const int rc = p->perturb(p, &env, m, 7, false, arena, &out, &err);
    check_made(rc, &out);
    must(rc == 0 || err.text[0]);
    if (p->parent)
        (void)p->parent(p, m, &(struct tc_value){0});
    for (uint32_t i = 0; i < m->statement_count; i++) {
        must(i == 0 || m->statements[i].parent < i);
        must(p->verify(p, &env, &m->statements[i]) <= 0);
        if (p->members)
            (void)p->members(p, &cluster, &m->statements[i]);
    }
}

/* Writes `number` or `text` to each field of the first statement. */
static void write_fields(const struct tc_protocol *p, const struct tc_message *m, struct tc_arena *arena)
{
    const struct tc_fields fields = m->statements[0].fields;
    struct tc_slice frame;
    struct tc_message out = {0};
    for (size_t i = 0; i < tc_fields_count(fields); i++) {
        const char *name = tc_fields_name(fields, i);
        const struct tc_field_value value = {.type = tc_fields_type(fields, name),
                                             .uint_value = 1,
                                             .int_value = 1,
                                             .bytes = {(const uint8_t *)"\"7\"", 3}};
        if (value.type != TC_FIELD_MESSAGE)
            (void)tc_fields_set(fields, name, 0, &value, arena);
    }
    const int rc = p->encode(p, m, arena, &frame);
    must(rc <= 0);
    must(rc != 0 || p->decode(p, frame, arena, &out) <= 0); /* other types may need other bytes */
}

struct choice {
    size_t left; /* parts before the chosen one; the last one if there are fewer */
    char path[TC_ALTER_PATH_MAX];
};

static void choose_part(void *self, const struct tc_part *part)
{
    struct choice *choice = self;
    must(strlen(part->path) < sizeof choice->path);
    if (choice->left > 0) {
        choice->left--;
        snprintf(choice->path, sizeof choice->path, "%s", part->path);
    }
}

/* Changes one part, chosen by the frame's length, in each way. */
static void alter_part(const struct tc_protocol *p, const struct tc_message *m, struct tc_arena *arena)
{
    struct choice choice = {.left = 1 + m->frame.len % 16};
    for (int kind = TC_ALTER_VALUE; kind <= TC_ALTER_COPY; kind++) {
        struct tc_edit e = {.protocol = p, .env = &env, .arena = arena, .m.from = m->from};
        const struct tc_alteration how = {.kind = (enum tc_alteration_kind)kind,
                                          .value = {.type = TC_FIELD_INT, .int_value = -1},
                                          .number = (int64_t)(m->frame.len % 4) - 1,
                                          .source = m,
                                          .source_path = choice.path};
        if (tc_edit_open(&e, m->frame) != 0)
            return;
        if (kind == TC_ALTER_VALUE)
            tc_alter_visit(&e, choose_part, &choice);
        if (tc_alter(&e, choice.path, &how) == 0 && tc_edit_commit(&e) == 0)
            (void)tc_alter_find_forgery(p, m, NULL, &e.m);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct tc_arena arena;
    struct tc_message m = {.from = 1, .to = 2};
    struct tc_slice frame;
    if (!protocols[0]) {
        load_protocols();
        tc_arena_init(&arena, MEMORY_MAX);
    }
    if (size == 0)
        return 0;
    const struct tc_protocol *p = protocols[data[0] >= 250 ? 3 : data[0] >= 200 ? 4 : data[0] % 3];
    const struct tc_slice in = {data + 1, size - 1};
    const int64_t len = p->frame(p, in);
    must(len <= (int64_t)in.len);
    if (len <= 0)
        return 0;
    tc_arena_reset(&arena);
    if (tc_protocol_decode(p, &env, (struct tc_slice){in.data, (size_t)len}, &arena, &m) != 0)
        return 0;
    must(m.statement_count > 0 && p->encode(p, &m, &arena, &frame) == 0);
    must(frame.len == (size_t)len && memcmp(frame.data, in.data, frame.len) == 0);
    make_others(p, &m, &arena);
    alter_part(p, &m, &arena);
    write_fields(p, &m, &arena);
    return 0;
}
