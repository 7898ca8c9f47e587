/* Mistakes in protocol files: each is refused with file, line, what was expected and what is there. */
#include "described_fixture.h"

#include "lua/host/config/scenario.h"

#include <errno.h>
#include <sys/stat.h>

static const char types[] = "syntax = \"proto3\";\n"
                            "package demo;\n"
                            "message Inner { uint64 view = 1; }\n"
                            "message Vote { uint64 view = 1; bytes digest = 2; Inner inner = 3; }\n"
                            "message Envelope { uint32 type = 1; bytes body = 2; }\n";

/* The beginnings of most files here: line 1 and 2. */
#define BEGIN "return protocol \"wrong\" { schema = proto { \"types.proto\" },\n  frame = length { bytes = 4 }, "
#define TYPED BEGIN "message = \"Vote\",\n"
#define JSON  "return protocol \"wrong\" { schema = json { },\n  type = \"t\", frame = varint { },\n"

static const struct {
    const char *text;
    const char *said; /* behind the file's name */
} mistakes[] = {
    {"return 5", "1: expected 'return protocol \"name\" { … }', found number"},
    {"return protocol \"x\" {\n  says = {", "2: unexpected symbol near <eof>"},
    {"while true do end", "1: the call used up its budget of 1000000 instructions (an endless loop?)"},
    {"return protocol \"wrong\" {\n  sceham = json { } }",
     "2: unknown key 'sceham' in a protocol; did you mean 'schema'?"},
    {"return protocol \"wrong\" {\n  schema = 5 }",
     "2: schema: expected proto { … }, json { }, msgpack { } or layout(\"borsh\", \"types.rs\"), found the number 5"},
    {"return protocol \"wrong\" {\n  schema = proto { } }",
     "2: schema: expected proto { \"file.proto\", … }, found no file"},
    {"return protocol \"wrong\" {\n  schema = proto { \"absent.proto\" } }", "2: schema: absent.proto: not found"},
    {"return protocol \"wrong\" {\n  schema = layout(\"cbor\", \"struct A { b: u8 }\") }",
     "2: schema: unknown encoding 'cbor' (there is: borsh, bincode, bincode-varint, bcs, scale, packed, packed-big, "
     "rlp)"},
    {"return protocol \"wrong\" {\n  schema = layout(\"borsh\", \"struct A { b: u8\") }",
     "2: schema: types, line 1: expected ,, found the end"},
    {"return protocol \"wrong\" {\n  schema = layout(\"borsh\", \"absent.rs\") }",
     "2: schema: cannot read absent.rs: not found"},
    {"return protocol \"wrong\" {\n  frame = length { bytes = 9 } }",
     "2: frame.bytes: expected a whole number from 1 to 8, found the number 9"},
    {"return protocol \"wrong\" {\n  frame = length { order = \"middle\" } }",
     "2: frame.order: expected \"big\" or \"little\", found the string \"middle\""},
    {"return protocol \"wrong\" {\n  frame = length { head = \"a: u9\" } }",
     "2: frame: head: unknown type 'u9'; there are u8 … u64, [u8; 12] and others, as in Rust"},
    {"return protocol \"wrong\" {\n  frame = length { adds = \"one\" } }",
     "2: frame.adds: expected a number from -1024 to 1024, found the string \"one\""},
    {"return protocol \"wrong\" {\n  frame = delimited \"\" }",
     "2: frame: expected delimited \"\\n\" (1 to 4 bytes), found the string \"\""},
    {"return protocol \"wrong\" {\n  frame = \"length\" }",
     "2: frame: expected length { bytes = 4 }, varint { }, delimited \"\\n\", values { }, connection { } or custom { "
     "size = "
     "function(bytes) … end }, found the string "
     "\"length\""},
    {"return protocol \"wrong\" {\n  link = http { }, frame = varint { } }",
     "2: frame: messages over HTTP have no frame of their own"},
    {"return protocol \"wrong\" { schema = json { },\n  link = libp2p { types = { votes = \"Vote\" } } }",
     "2: link.types: this schema has no named types; write [\"votes\"] = true"},
    {BEGIN "\n  message = \"Vite\" }", "3: message: the schema has no message type 'Vite', or several that end so"},
    {BEGIN "\n  layers = { \"Envelope.boby\" } }", "3: layers: demo.Envelope has no field 'boby'"},
    {BEGIN "\n  layers = { \"Enve.body\" } }",
     "3: layers: expected a type and its field, like \"Message.payload\", found \"Enve.body\""},
    {BEGIN "\n  layers = { \"Vote.inner\", \"Inner\" } }",
     "3: layers: expected bytes in demo.Vote.inner, found a message: leave out the layers behind it"},
    {BEGIN "message = \"Envelope\",\n  type = \"typ\", says = { } }", "3: type: demo.Envelope has no field 'typ'"},
    {TYPED "  says = {\n    Vite = vote(\"prepare\", { }) } }",
     "4: says: the schema has no message type 'Vite', or several that end so"},
    {TYPED "  says = {\n    Vote = { view = \"view\" } } }",
     "4: Vote: expected request, propose, vote, certificate, new_view, view_change, checkpoint, reply, sync or other { "
     "… }, found a table"},
    {TYPED "  says = {\n    Vote = vote(\"prepair\", { }) } }",
     "4: says.Vote: expected a phase, found \"prepair\": write \"prepare\", or list yours in phases = { … }"},
    {TYPED "  says = {\n    Vote = vote(\"prepare\", { view = \"viwe\" }) } }",
     "4: says.Vote.view: demo.Vote has no field 'viwe'"},
    {TYPED "  says = {\n    Vote = vote(\"prepare\", { view = \"inner.viwe\" }) } }",
     "4: says.Vote.view: demo.Inner has no field 'viwe'"},
    {TYPED "  says = {\n    Vote = vote(\"prepare\", { view = \"view.inner\" }) } }",
     "4: says.Vote.view: expected a message in demo.Vote.view, found a value"},
    {TYPED
     "  says = {\n    Inner = other { view = \"view\" },\n    Vote = vote(\"prepare\", { view = \"view..x\" }) } }",
     "5: says.Vote.view: expected a field like \"block.view\" or \"votes[].signer\", found \"view..x\""},
    {TYPED "  says = {\n    Vote = vote(\"prepare\", { view = 5 }) } }",
     "4: says.Vote.view: expected a field's name or a function, found the number 5"},
    {TYPED "  says = {\n    Vote = vote(\"prepare\", { value = \"digest[0]\" }) } }",
     "4: says.Vote.value: expected a field like \"block.view\" or \"votes[].signer\", found \"digest[0]\""},
    {TYPED "  says = {\n    Vote = vote(\"prepare\", { sign = ed25519 { over = \"digest\" } }) } }",
     "4: sign: expected into = \"…\", the field that holds the signature, or of ecdsa { \"…\", \"…\" }, the fields of "
     "its two numbers"},
    {TYPED "  says = {\n    Vote = vote(\"prepare\", { sign = ed25519 { into = \"digest\" } }) } }",
     "4: sign: expected over = …, a field or a function that gives the signed bytes"},
    {TYPED "  says = {\n    Vote = vote(\"prepare\", { sign = ed25519 { over = \"digest\", into = \"sig\" } }) } }",
     "4: says.Vote.sign.into: demo.Vote has no field 'sig'"},
    {TYPED "  sign = ecdsa(\"P-255\", { over = \"digest\", into = \"digest\" }) }",
     "3: ecdsa: expected \"P-256\", \"P-384\" or \"secp256k1\", a hash such as \"sha256\", \"sha1\", \"sha3-256\" or "
     "\"none\", and \"raw\", \"recoverable\" or \"recoverable-27\" in place of DER; found \"P-255\""},
    {JSON "  node = 5 }", "3: node: expected a function of the replica's number, a list of names, \"address\" or "
                          "\"public key\", found the number 5"},
    {JSON "  second = \"m\" }", "3: second: expected a function, found the string \"m\""},
    {JSON "  leader = 5 }", "3: leader: expected a function, \"who proposes\" or false, found the number 5"},
    {JSON "  loss = \"sometimes\" }",
     "3: loss: expected \"retransmitted\" or \"resynchronised\" or \"final\", found the string \"sometimes\""},
    {JSON "  decided = \"never\" }",
     "3: decided: expected log(\"pattern\", function), endpoint(\"/path\", function), json_rpc { … }, call { … } "
     "or \"reply\", found the string \"never\""},
    {JSON "  decided = log(\"pattern\") }", "3: decided: expected log(\"pattern\", function(…) … end), perhaps with { "
                                            "lines = 1 to 64 }, or log(function(line, c) … end)"},
    {"return protocol \"wrong\" {\n  frame = custom { } }",
     "2: frame: expected the function `size` in custom { … }, and only there"},
    {"return protocol \"wrong\" {\n  encode = function() end }", "2: encode: expected the function `decode` beside it"},
    {JSON "  says = { v = vote(\"prepare\", { rebind = function() end }) } }",
     "3: says.v.rebind: expected it in an entry other { … }: what it signs makes no replica a traitor"},
    {JSON "  says = { v = vote(\"prepare\", { message = \"Vote\" }) } }",
     "3: says: the schema has no message type 'Vote', or several that end so"},
    {"return protocol \"wrong\" {\n  says = { v = vote(\"prepare\", { }) } }",
     "2: says: expected schema = … beside it, which says how messages are encoded"},
    {"local m = { by = \"frame.kind\" }\nfor i = 1, 33 do m[i] = \"Vote\" end\n"
     "return protocol \"wrong\" { schema = proto { \"types.proto\" }, frame = length { head = \"kind: u8\" },\n"
     "  message = m }",
     "4: message: expected at most 32 types"},
    {JSON "  says = { v = vote('view_change', { }) } }",
     "3: says.v: expected a phase of at most 24 letters, digits, '_' and '-', other than view_change, new_view, "
     "checkpoint and default, found \"view_change\""},
    {JSON "  phases = { 'a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j', 'k' } }",
     "3: phases: \"k\" is one phase too many: a file has at most 10 beside prepare, precommit, commit, decide and "
     "prevote"},
    {JSON "  says = { v = vote('prepared', { }) },\n  phases = { 'prepared', 'echo' } }",
     "4: phases: expected phases that entries of `says` have, found the string \"echo\""},
    {JSON "  says = {\n    v = vote { phase = 'k' } } }",
     "4: says.v.phase: expected phases = { [1] = \"prevote\", … } beside it, the phase for each of its values, and no "
     "phase in front of the entry"},
    {JSON "  says = {\n    v = vote { phases = { 'echo' } } } }",
     "4: says.v.phases: expected phase = … beside it, the field or function that chooses one"},
    {TYPED "  says = { Vote = vote { phase = 'view',\n    phases = { FIRST = 'echo' } } } }",
     "4: says.Vote.phases: expected values of the field 'view' as keys, found \"FIRST\""},
    {JSON "  says = { v = vote('commit', { parent = 'up' }) } }",
     "3: says.v.parent: expected it in an entry propose { … } or sync { … }"},
    {JSON "  says = { v = vote('commit', { hello = true }) } }",
     "3: says.v.hello: expected it in an entry other { … }: attacks do not see a hello"},
    {JSON "  null = {} }", "3: null: expected the value that means nil, as a string or a whole number, found a table"},
    {JSON "  says = { q = certificate { signers = { 'bits' } } } }",
     "3: says.q.signers: expected a field, bitmap(\"field\") or bitmap(\"field\", { order = \"msb\" }), found a table"},
    {JSON "  says = { q = certificate { signers = bitmap('bits', { order = 'up' }) } } }",
     "3: says.q.signers.order: expected \"lsb\" or \"msb\" or \"big\", found the string \"up\""},
    {JSON "  says = { c = view_change {\n    carries = { ['votes[]'] = 'vote' } } } }",
     "4: says.c.carries.votes[]: expected the key of an entry of `says`, an entry, or true, found the string \"vote\""},
    {JSON "  says = { c = view_change {\n    carries = { 'votes[]' } } } }",
     "4: says.c.carries: expected fields with their entries, like { [\"votes[]\"] = \"Vote\" }, found a table"},
    {JSON "  says = { c = view_change { carries = { ['.'] = 'c' } } } }",
     "3: says.c.carries: expected an entry of its own for the same message, like vote(\"commit\", { … })"},
    {"local entry = sync { carries = {} }; entry.carries.a = entry\n" JSON "  says = { c = entry } }",
     "4: says: the entries in `carries` of c are nested too deeply"},
    {TYPED "  says = { Vote = sync {\n    carries = { iner = true } } } }",
     "4: says.Vote.carries.iner: demo.Vote has no field 'iner'"},
    {TYPED "  says = { Vote = sync { carries = { view = true } } } }",
     "3: says.Vote.carries.view: expected a field with messages or bytes"},
    {TYPED "  says = { Vote = sync { carries = { inner = true } } } }",
     "3: says.Vote.carries.inner: true is for whole messages, but this is a demo.Inner: give it an entry"},
    {TYPED "  says = { Vote = sync { carries = { digest = vote('commit', { }) } } } }",
     "3: says.Vote.carries.digest: expected message = \"…\" in the entry, the type of these bytes"},
    {TYPED "  says = { Vote = sync { value = 'digest', carries = { inner = 'Vote' } } } }",
     "3: says.Vote.carries.inner: demo.Inner has no field 'digest'"},
    {TYPED "  says = { Vote = sync { carries = { inner = propose {\n    view = 'round' } } } } }",
     "4: says.Vote.carries.inner.view: demo.Inner has no field 'round'"},
    {JSON "  quorum = 3 }",
     "3: quorum: expected a function of n and f, or a table with one for each phase, found the number 3"},
    {JSON "  says = { v = vote('commit', { }) }, quorum = {\n    prepare = function(n) return n end } }",
     "4: quorum: expected a phase that an entry has, view_change, checkpoint or default, found 'prepare'"},
    {JSON "  quorum = { default = 3 } }", "3: quorum.default: expected a function, found the number 3"},
    {JSON "  powers = { 1, -1 } }", "3: powers: expected a list of whole numbers like { 40, 20, 20, 20 }, or a "
                                    "function of the replica, found a table"},
    {JSON "  members = { [0] = { 0, 1, 'c' } } }",
     "3: members: expected a list of replicas, such lists by epoch like { [0] = { 0, 1, 2, 3 } }, a function of the "
     "epoch, log(…) or \"reported\", found a table"},
    {JSON "  members = { [0] = { 0, 1, 2 } } }",
     "3: members: expected `epoch` in the entries, or epochs = …, which tell the epoch of a message"},
    {JSON "  epochs = 0 }",
     "3: epochs: expected the sequence numbers in an epoch, or a function of the sequence number, found the number 0"},
    {JSON "  history = 'put' }", "3: history: expected log(\"pattern\", function(…) … end), found the string \"put\""},
    {JSON "  replicas = 'raft' }", "3: replicas: expected a built-in protocol with reference replicas, found \"raft\""},
    {"return protocol \"pbft\" { }", "1: the protocol 'pbft' exists already: choose another name"},
};

static void test_mistakes(void **state)
{
    unsigned wrong = 0;
    for (size_t i = 0; i < sizeof mistakes / sizeof *mistakes; i++) {
        const struct tc_protocol *protocol;
        struct tc_error err = {0};
        const int rc = read_protocol(mistakes[i].text, types, &protocol, &err);
        const char *said = strstr(err.text, ".lua:");
        said = said ? said + strlen(".lua:") : err.text;
        err.text[strcspn(err.text, "\n")] = '\0'; /* of functions the calls follow */
        if (rc < 0 && strcmp(said, mistakes[i].said) == 0)
            continue;
        print_error("%s\n  expected %s\n  found    %s (%d)\n", mistakes[i].text, mistakes[i].said, said, rc);
        wrong++;
    }
    assert_int_equal(wrong, 0);
}

/* An absent file is not taken for one that was read before. */
static void test_absent_file(void **state)
{
    const struct tc_protocol *protocol = NULL;
    struct tc_error err = {0};
    describe("return protocol \"present\" { schema = json { } }", NULL);
    assert_true(tc_protocol_file_load(TC_SOURCE_LUA_DIR, "/nowhere/absent.lua", "", &protocol, &err) < 0);
    assert_null(protocol);
}

static void write_in(const char *folder, const char *name, const char *text)
{
    char path[128], relative[64];
    snprintf(path, sizeof path, "%s/%s", described_folder, folder);
    assert_true(mkdir(path, 0700) == 0 || errno == EEXIST);
    snprintf(relative, sizeof relative, "%s/%s", folder, name);
    write_text(relative, text, path);
}

static void remove_in(const char *folder, const char *name)
{
    char path[128];
    snprintf(path, sizeof path, "%s/%s/%s", described_folder, folder, name);
    assert_int_equal(unlink(path), 0);
    *strrchr(path, '/') = '\0';
    assert_int_equal(rmdir(path), 0);
}

/* Clusters may have the same protocol, by its path or its name in the library, each with types of its own. */
static void test_schemas_of_two_clusters(void **state)
{
    static const char *const folders[] = {"a", "b"}, *const fields[] = {"view", "epoch"},
                             *const names[] = {"protocols/shared.lua", "shared"};
    static struct tc_cluster_spec spec;
    char prelude[128], second_prelude[128];
    snprintf(second_prelude, sizeof second_prelude, "%s/protocol_prelude.lua", described_folder);
    assert_int_equal(symlink(TC_SOURCE_LUA_DIR "/protocol_prelude.lua", second_prelude), 0);
    snprintf(prelude, sizeof prelude, "%s/prelude.lua", described_folder);
    assert_int_equal(symlink(TC_SOURCE_LUA_DIR "/prelude.lua", prelude), 0);
    write_in("protocols", "shared.lua",
             "return protocol \"shared\" { schema = proto { \"shared.proto\" }, frame = length { }, layers = { "
             "\"Vote\" } }");
    write_in("a", "shared.proto", "syntax = \"proto3\"; message Vote { uint64 view = 1; }");
    write_in("b", "shared.proto", "syntax = \"proto3\"; message Vote { uint64 epoch = 1; }");
    for (int i = 0; i < 6; i++) {
        static const uint8_t frame[] = {0, 0, 0, 2, 8, 7};
        struct tc_message m = {.from = 1};
        struct tc_field_value value;
        struct tc_error err = {0};
        char text[256], path[128];
        snprintf(text, sizeof text,
                 "return cluster { protocol = \"%s\", schemas = \"%s\", n = 4,\n"
                 "  address = function(id) return \"localhost:\" .. 7000 + id end }",
                 names[i / 2 % 2], folders[i % 2]);
        write_text("cluster.lua", text, path);
        if (tc_cluster_load(described_folder, path, &spec, &err) != 0)
            fail_msg("%s", err.text);
        unlink(path);
        const struct tc_protocol *protocol = tc_protocol_find(spec.protocol);
        assert_int_equal(tc_protocol_decode(protocol, &env, (struct tc_slice){frame, sizeof frame}, &arena, &m), 0);
        assert_int_equal(tc_fields_get(m.statements[0].fields, fields[i % 2], 0, &value), 0);
        assert_int_equal(value.uint_value, 7);
    }
    unlink(prelude);
    unlink(second_prelude);
    remove_in("protocols", "shared.lua");
    remove_in("a", "shared.proto");
    remove_in("b", "shared.proto");
}

/* The cluster file of a run, with its protocol file and schemas on another machine. */
static void test_copies_in_a_run_directory(void **state)
{
    static struct tc_cluster_spec spec;
    struct tc_error err = {0};
    char path[128];
    write_in("protocol", "moved.lua",
             "return protocol \"moved\" { schema = proto { path = \"../api\", \"moved.proto\" }, frame = length { }, "
             "layers = { \"Vote\" } }");
    write_in("protocol", "moved.proto", "syntax = \"proto3\"; message Vote { uint64 view = 1; }");
    write_text("cluster.lua",
               "return cluster { protocol = \"/nowhere/moved.lua\", schemas = \"/nowhere\", n = 4,\n"
               "  address = function(id) return \"localhost:\" .. 7000 + id end }",
               path);
    if (tc_cluster_load(TC_SOURCE_LUA_DIR, path, &spec, &err) != 0)
        fail_msg("%s", err.text);
    const struct tc_description *d = tc_described_of(tc_protocol_find("moved"))->description;
    assert_int_equal(d->schema_file_count, 1);
    assert_string_equal(d->schema_files[0].name, "moved.proto");
    unlink(path);
    snprintf(path, sizeof path, "%s/protocol/moved.lua", described_folder);
    unlink(path);
    remove_in("protocol", "moved.proto");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_mistakes),
        cmocka_unit_test(test_absent_file),
        cmocka_unit_test(test_copies_in_a_run_directory),
        cmocka_unit_test(test_schemas_of_two_clusters),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
