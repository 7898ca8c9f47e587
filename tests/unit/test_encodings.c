/* What descriptions of Ethereum-style programs use: RLP, compression, BLAKE2b, keystores and JSON-RPC. */
#include "described_fixture.h"

#include "proxy/wire/keys/bundle.h"
#include "proxy/wire/schema/compression.h"

static struct tc_described *describe_with(const char *entries)
{
    static unsigned count;
    char text[4096];
    snprintf(text, sizeof text, "return protocol 'encodings-%u' { %s }", ++count, entries);
    struct tc_described *p = tc_described_of(describe(text, NULL));
    tc_described_reset(p, 8);
    return p;
}

static void assert_has(const char *text, const char *part)
{
    if (!strstr(text, part))
        fail_msg("expected \"%s\", found \"%s\"", part, text);
}

static void functions_encode_and_hash(void **state)
{
    describe_with("summary = (function()\n"
                  "  local function is(found, digits) assert(hex(found) == digits, hex(found)) end\n"
                  "  is(rlp { 0, 127, 128, 1024, true, '', '\\0', 'ab', {}, { raw = '\\xc1\\1' } },\n"
                  "     'd0807f8180820400018000826162c0c101')\n"
                  "  is(rlp(('x'):rep(55)):sub(1, 1) .. rlp(('x'):rep(56)):sub(1, 2), 'b7b838')\n"
                  "  local all = rlp { ('x'):rep(300), { { -1 } } }\n"
                  "  assert(rlp(from_rlp(all)) == all and rlp(from_rlp(all, 1)) == all and from_rlp(all, 1)[2].raw)\n"
                  "  assert(rlp_number(from_rlp(all)[2][1][1]) == -1 and rlp_number '' == 0)\n"
                  "  for cut = 0, #all - 1 do assert(not pcall(from_rlp, all:sub(1, cut))) end\n"
                  "  for _, bad in ipairs { '8100', 'b80180', 'c0c0', 'c181', 'bfffffffffffffffff' } do\n"
                  "    assert(not pcall(from_rlp, from_hex(bad)), bad) end\n"
                  "  for _ = 1, 64 do all = rlp { { raw = all } } end\n"
                  "  assert(not pcall(from_rlp, all))\n"
                  "  assert(decompress('zstd', compress('zstd', all)) == all)\n"
                  "  assert(not pcall(decompress, 'zstd', all) and not pcall(compress, 'zip', all))\n"
                  "  is(hash('blake2b-160', 'abc'), '384264f676f39536840523f284921cdc68b6846b')\n"
                  "  is(hash('blake2b-256', 'abc'):sub(1, 8), 'bddd813c63423972')\n"
                  "  assert(hash('blake2b-512', all) == hash('blake2b512', all))\n"
                  "  assert(not pcall(hash, 'blake2b-520', '') and not pcall(hash, 'blake2b-12', ''))\n"
                  "  return '' end)()");
    assert_true(tc_signature_can_use(TC_SIGNATURE_SECP256K1, false, "blake2b-384"));
}

/* ---- compression ---- */

static void check_limits(const struct tc_compression *format, struct tc_slice plain)
{
    struct tc_bytes packed = {0}, out = {0};
    assert_int_equal(tc_compress(format, plain, &packed), 0);
    assert_int_not_equal(tc_decompress(format, (struct tc_slice){packed.data, packed.len - 1}, 1 << 20, &out), 0);
    if (plain.len > 0)
        assert_int_equal(tc_decompress(format, tc_bytes_slice(&packed), plain.len - 1, &out), TC_ELIMIT);
    assert_int_equal(tc_decompress(format, tc_bytes_slice(&packed), plain.len, &out), 0);
    assert_same_bytes(tc_bytes_slice(&out), plain);
    tc_bytes_free(&packed);
    tc_bytes_free(&out);
}

static void each_format_is_read_up_to_its_limit(void **state)
{
    /* Python's zlib and the Rust libraries in its package cramjam made these. */
    static const char *const samples[][2] = {
        {"snappy", "20046162760200"},
        {"snappy-framed", "ff060000734e61507059000b0000b289c1d620046162760200"},
        {"lz4", "2f6162020006506261626162"},
        {"lz4-sized", "200000002f6162020006506261626162"},
        {"lz4-frame", "04224d185440ae0c0000002f6162020006506261626162ceabb1be00000000faf2613c"},
        {"zstd", "28b52ffd20204500001061620100890e0b"},
        {"gzip", "1f8b08000000000002034b4c4ac40b01d66b00e620000000"},
        {"zlib", "789c4b4c4ac40b01c9300c31"},
    };
    static uint8_t plain[70000];
    for (size_t i = 0; i < sizeof plain; i++)
        plain[i] = (uint8_t)(i % 7);
    for (size_t i = 0; i < sizeof samples / sizeof *samples; i++) {
        const struct tc_compression *format = tc_compression_find(samples[i][0]);
        struct tc_bytes out = {0};
        assert_has(tc_compression_names, samples[i][0]);
        assert_int_equal(tc_decompress(format, read_hex(samples[i][1]), 100, &out), 0);
        assert_same_bytes(tc_bytes_slice(&out), slice_of("abababababababababababababababab"));
        tc_bytes_free(&out);
        check_limits(format, (struct tc_slice){plain, 0});
        check_limits(format, (struct tc_slice){plain, 5});
        check_limits(format, (struct tc_slice){plain, sizeof plain});
    }
}

static void compressed_layers_of_rlp_are_read_and_changed(void **state)
{
    struct tc_described *p =
        describe_with("frame = length { bytes = 1 }, compressed = 'snappy', layers = { 'M.body' }, type = 'code',\n"
                      "schema = layout('rlp', 'struct M { code: u8, body: Bytes } '\n"
                      "  .. 'struct P { seq: u64, digest: Bytes, rest: Rest }'),\n"
                      "says = { propose { message = 'P', sequence = 'seq', value = 'digest' } },\n"
                      "second = function(m) m.digest = 'ab' end");
    struct tc_message second = {0}, damaged = {0};
    /* The sender has cut the payload into two literals, which the library would not do. */
    const struct tc_message m = decode_from(&p->base, read_hex("0a0700c6140184c30709c0"), 0);
    assert_true(m.statements[0].kind == TC_KIND_PROPOSE && m.statements[0].sequence == 7);
    assert_int_equal(p->audits[1].identical, 1);
    assert_int_equal(p->base.perturb(&p->base, &env, &m, 0, false, &arena, &second, &(struct tc_error){0}), 0);
    assert_same_bytes(second.frame, read_hex("0b0920c80186c507826162c0"));
    assert_int_not_equal(p->base.decode(&p->base, read_hex("07c60184c30709c0"), &arena, &damaged), 0);
}

/* ---- keystores ---- */

/* Opens a keystore of the corpus with `from` replaced by `to`. `refusal`: a part of the error; NULL: none. */
static void open_keystore(const char *name, const char *password, const char *from, const char *to, const char *refusal)
{
    char path[512], text[1024] = "", changed[1200];
    struct tc_bundle bundle;
    struct tc_error err = {0};
    snprintf(path, sizeof path, TC_SOURCE_DIR "/tests/fuzz/corpus/keys/keystore-%s.json", name);
    FILE *in = fopen(path, "r");
    assert_true(in && fread(text, 1, sizeof text - 1, in) > 0 && fclose(in) == 0);
    const char *at = strstr(text, from);
    snprintf(changed, sizeof changed, "%.*s%s%s", (int)(at - text), text, to, at + strlen(from));
    assert_int_equal(tc_bundle_read(slice_of(changed), password, true, &bundle, &err), refusal ? TC_EUSAGE : 0);
    assert_has(err.text, refusal ? refusal : "");
    for (size_t i = 0; !refusal && i < 32; i++)
        assert_int_equal(bundle.bare[i], i + 1);
    tc_bundle_free(&bundle);
}

static void keystores_are_opened_or_refused(void **state)
{
    open_keystore("scrypt", "x", "", "", NULL);
    open_keystore("scrypt", "y", "", "", "key_password does not decrypt it");
    open_keystore("scrypt", NULL, "", "", "give key_password");
    open_keystore("scrypt", "x", "", "", NULL);
    open_keystore("pbkdf2", "x", "{", "\xef\xbb\xbf\r\n{\r\n\"name\": \"\xc3\xa9\",", NULL);
    open_keystore("roles", "x", "", "", NULL);
    open_keystore("single", "x", "", "", NULL);
    open_keystore("scrypt", "x", ": 16", ": 2097152", "n * r * p");
    open_keystore("scrypt", "x", ": 16", ": 17", "crypto.kdfparams.n");
    open_keystore("pbkdf2", "x", ": 10", ": 5000001", "at most 5000000 times");
    open_keystore("pbkdf2", "x", "ctr", "cbc", "Crypto.cipher ");
    open_keystore("roles", "x", "0e0f", "", "cipherparams.iv");
}

/* ---- JSON-RPC ---- */

#define BLOCK(number) "{\"id\":1,\"result\":{\"number\":\"" number "\",\"hash\":\"0xabcd\",\"timestamp\":\"0x10\"}}"
#define NO_BLOCK      "{\"id\":1,\"result\":null}"

struct asked {
    const struct tc_rpc_class *class;
    struct tc_protocol_env env;
    struct tc_rpc *rpc;
    struct tc_observation told;
    struct tc_error err;
};

static void keep_decision(void *self, const struct tc_observation *o)
{
    ((struct asked *)self)->told = *o;
}

static void open_asked(struct asked *a, bool from_start)
{
    const struct tc_described *p = describe_with("decided = ethereum_blocks {}");
    *a = (struct asked){.class = tc_described_driver(p->description)->rpc,
                        .env = {.cluster = &cluster, .protocol = &p->base}};
    a->rpc = a->class->create(&a->env, 0, from_start);
}

/* Answers the next request, which must be for this block. Returns the sequence number that was told, 0 or an error. */
static int respond(struct asked *a, const char *block, const char *response)
{
    char path[TC_RPC_PATH_MAX], expected[200];
    struct tc_slice request = {0};
    snprintf(expected, sizeof expected,
             "{\"id\":1,\"jsonrpc\":\"2.0\",\"method\":\"eth_getBlockByNumber\",\"params\":[\"%s\",false]}", block);
    assert_true(a->class->ask(a->rpc, path) && a->class->request(a->rpc, 0, &request, &a->err) == 0);
    assert_same_bytes(request, slice_of(expected));
    a->told = (struct tc_observation){0};
    const int rc = a->class->answer(a->rpc, slice_of(response), keep_decision, a, &a->err);
    if (rc != 0)
        a->class->unanswered(a->rpc);
    return rc != 0 ? rc : (int)a->told.executed.sequence;
}

static void every_block_is_asked_for(void **state)
{
    char path[TC_RPC_PATH_MAX];
    struct asked a;
    open_asked(&a, true);
    assert_int_equal(respond(&a, "0x1", BLOCK("0x1")), 1);
    assert_true(a.told.executed.value.bytes[0] == 0xab && a.told.executed.time_ns == 16000000000);
    assert_int_equal(respond(&a, "0x2", NO_BLOCK), 0);
    assert_false(a.class->ask(a.rpc, path));
    assert_int_equal(respond(&a, "0x2", "{\"error\":{\"code\":-32601,\"message\":\"no eth\"}}"), TC_EMALFORMED);
    assert_has(a.err.text, "-32601: no eth");
    assert_int_equal(respond(&a, "0x2", "invalid host\n"), TC_EMALFORMED);
    assert_has(a.err.text, "found 'invalid host'");
    assert_int_equal(respond(&a, "0x2", BLOCK("0x2")), 2);
    assert_int_equal(respond(&a, "0x3", "{\"error\":{\"message\":\"the block does not exist\"}}"), 0);
    a.class->destroy(a.rpc);
}

static void blocks_from_before_the_run_are_not_told(void **state)
{
    struct asked a;
    open_asked(&a, false);
    assert_int_equal(respond(&a, "latest", BLOCK("0xff")), 0);
    assert_int_equal(respond(&a, "0x100", BLOCK("0x100")), 256);
    a.class->destroy(a.rpc);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(functions_encode_and_hash),
        cmocka_unit_test(each_format_is_read_up_to_its_limit),
        cmocka_unit_test(compressed_layers_of_rlp_are_read_and_changed),
        cmocka_unit_test(keystores_are_opened_or_refused),
        cmocka_unit_test(every_block_is_asked_for),
        cmocka_unit_test(blocks_from_before_the_run_are_not_told),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
