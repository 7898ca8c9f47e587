/* 'turncoat protocol FILE --trace CAPTURE': what it finds in a capture and prints; and '--new'. */
#include "described_fixture.h"
#include "proxy/base/net/listen_link.h"
#include "proxy/commands/cli/command.h"
#include "proxy/worlds/capture/write.h"

#include <fcntl.h>
#include <sys/stat.h>

#define POST(path, body) "POST " path " HTTP/1.1\r\nContent-Length: 7\r\n\r\n" body
#define ANSWER           "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"

/* In the program it stands beside main. */
const char *tc_command_lua_dir(const struct tc_arguments *arguments)
{
    return TC_SOURCE_LUA_DIR;
}

/* A connection on which these bytes were sent, and perhaps answered. */
static void write_capture(const char *path, struct tc_slice sent, struct tc_slice answered)
{
    struct tc_capture *capture;
    struct tc_error err = {0};
    assert_int_equal(tc_capture_open(path, 1 << 20, &capture, &err), 0);
    tc_capture_connect(capture, 1, 0, 0x7f000001, 40000, 0x7f000001, 1111);
    tc_capture_bytes(capture, 2, 0, true, sent);
    if (answered.len > 0)
        tc_capture_bytes(capture, 3, 0, false, answered);
    tc_capture_close(capture, 4, 0, true, false);
    assert_int_equal(tc_capture_finish(capture, &err), 0);
}

/* Runs the command with this file, whose protocol is `name`. Returns the messages found for its first row. */
static uint64_t count_messages(const char *name, const char *text, const char *types, struct tc_slice sent,
                               struct tc_slice answered)
{
    static struct tc_arguments arguments;
    struct tc_error err = {0};
    char path[128], schema[128], trace[128], file[64];
    snprintf(file, sizeof file, "%s.lua", name);
    snprintf(trace, sizeof trace, "%s/trace.pcap", described_folder);
    write_text(file, text, path);
    write_text("types.proto", types, schema);
    write_capture(trace, sent, answered);
    char *argv[] = {"turncoat", "protocol", path, "--trace", trace, NULL};
    assert_int_equal(tc_arguments_parse(5, argv, &arguments, &err), 0);
    assert_int_equal(tc_command_protocol(&arguments, &err), 0);
    unlink(path);
    unlink(schema);
    unlink(trace);
    return tc_described_of(tc_protocol_find(name))->audits[1].messages;
}

static void test_http(void **state)
{
    const uint64_t count =
        count_messages("traced-http",
                       "return protocol \"traced-http\" { schema = json { }, link = http { },\n"
                       "  type = \"path\", says = { [\"/vote\"] = vote(\"prepare\", { view = \"v\" }) } }",
                       "", slice_of(POST("/vote", "{\"v\":1}") POST("/other", "{\"v\":1}")), slice_of(ANSWER ANSWER));
    assert_int_equal(count, 1);
}

static void test_several_in_a_frame(void **state)
{
    static const uint8_t frame[] = {8, 0x0a, 2, 0x08, 1, 0x0a, 2, 0x08, 2};
    const uint64_t count = count_messages(
        "traced-batch",
        "return protocol \"traced-batch\" { schema = proto { \"types.proto\" },\n"
        "  frame = length { bytes = 1 }, layers = { \"Batch.items[]\", \"Vote\" },\n"
        "  says = { Vote = vote(\"prepare\", { view = \"view\" }) } }",
        "syntax = \"proto3\"; message Batch { repeated bytes items = 1; } message Vote { uint64 view = 1; }",
        (struct tc_slice){frame, sizeof frame}, slice_of(""));
    assert_int_equal(count, 2);
}

/* ---- what is printed ---- */

static char printed[8192];

/* Runs the command in the folder of the tests, and returns its exit code or error. */
static int run_command(int argc, char **argv)
{
    static struct tc_arguments arguments;
    struct tc_error err = {0};
    FILE *out = tmpfile();
    const int kept = dup(STDOUT_FILENO), home = open(".", O_RDONLY);
    assert_int_equal(tc_arguments_parse(argc, argv, &arguments, &err), 0);
    assert_int_equal(chdir(described_folder), 0);
    fflush(stdout);
    dup2(fileno(out), STDOUT_FILENO);
    const int rc = tc_command_protocol(&arguments, &err);
    printf("%s", rc < 0 ? err.text : "");
    fflush(stdout);
    dup2(kept, STDOUT_FILENO);
    assert_int_equal(fchdir(home), 0);
    rewind(out);
    printed[fread(printed, 1, sizeof printed - 1, out)] = '\0';
    fclose(out);
    close(kept);
    close(home);
    return rc;
}

static void assert_printed(const char *text)
{
    if (!strstr(printed, text))
        fail_msg("expected '%s' in:\n%s", text, printed);
}

/* Checks a file with these entries against a connection from replica 1 to 0, recorded on both legs as a run does. */
static int examine(const char *entries, struct tc_slice sent, struct tc_slice answered)
{
    static unsigned count;
    struct tc_capture *capture;
    char text[1024], name[32], path[128], trace[128];
    snprintf(name, sizeof name, "printed-%u.lua", ++count);
    snprintf(text, sizeof text, "return protocol \"printed-%u\" { %s }", count, entries);
    snprintf(trace, sizeof trace, "%s/trace.pcap", described_folder);
    write_text(name, text, path);
    assert_int_equal(tc_capture_open(trace, 1 << 20, &capture, NULL), 0);
    tc_capture_connect(capture, 1, 0, 0x0a010002, 40000, tc_link_ipv4(1, 0), 7000);
    tc_capture_connect(capture, 2, 1, tc_link_ipv4(1, 0), 40001, 0x0a010001, 7000);
    for (uint32_t leg = 0; leg < 2; leg++) {
        tc_capture_bytes(capture, 3, leg, true, sent);
        if (answered.len > 0)
            tc_capture_bytes(capture, 3, leg, false, answered);
    }
    assert_int_equal(tc_capture_finish(capture, NULL), 0);
    const int rc = run_command(5, (char *[]){"turncoat", "protocol", path, "--trace", trace, NULL});
    unlink(path);
    unlink(trace);
    return rc;
}

#define LINES "schema = json { }, frame = delimited '\\n', type = 't', "
#define VOTES "{\"t\":\"v\",\"view\":3,\"seq\":\"7\",\"hash\":\"0xaabbccddeeff00112233445566778899\",\"by\":1}\n"

static void test_samples_and_counts(void **state)
{
    assert_int_equal(
        examine(LINES
                "says = { v = vote('commit', { view = 'view', sequence = 'seq', value = 'hash', signer = 'by' }) }",
                slice_of(VOTES VOTES "{\"t\":\"ping\"}\n"),
                slice_of("{\"t\":\"v\",\"view\":4,\"seq\":8,\"hash\":\"\",\"by\":0}\n")),
        0);
    assert_printed("vote commit            3  identical");
    assert_printed("first  view 3  sequence 7  value aabbccddeeff0011");
    assert_printed("last   view 4  sequence 8");
    assert_printed("signer 0\n");
    assert_printed("    types: ping\n    first  {\"t\":\"ping\"}\n");
}

static void test_fields_that_never_occur(void **state)
{
    assert_int_equal(examine(LINES "says = { v = vote('commit', { view = 'view', sequence = 'n', value = 'digest' }) }",
                             slice_of(VOTES), slice_of("")),
                     1);
    assert_null(strstr(printed, "identical"));
    assert_printed("sequence unknown  value unknown");
    assert_printed("sequence: no message has the field 'n'; there are: t, view, seq, hash, by\n");
    assert_printed("value: no message has the field 'digest'");
}

static void test_function_that_fails(void **state)
{
    assert_int_equal(examine(LINES "says = { v = vote('commit', { view = function(m) error('no view') end }) }",
                             slice_of(VOTES), slice_of("")),
                     1);
    assert_printed("view: the function failed");
    assert_printed("no view");
}

static void test_reasons(void **state)
{
    assert_int_equal(examine(LINES "says = {}", slice_of("Ack\n{\"t\" 1}\nAck\n"), slice_of("")), 1);
    assert_printed("2 of 3 messages do not decode: expected a value at byte 0 of 3\n    41 63 6b  |Ack|\n");
    assert_printed("1 of 3 messages do not decode: expected ':' at byte 5 of 7");
    assert_int_equal(examine("schema = msgpack { }, frame = length { bytes = 2 }, says = {}", slice_of("\x01\x01\xc0"),
                             slice_of("")),
                     1);
    assert_printed("it ends before its first frame does: check `frame`\n    01 01 c0");
    assert_int_equal(examine("schema = layout('bcs', 'enum M { A, V(Vote), B(Block) } struct Vote { view: u8 }'), "
                             "frame = length { bytes = 1 }, message = 'M', says = { Vote = vote('commit', {}) }",
                             slice_of("\2\1\7\2\2\7"), slice_of("")),
                     1);
    assert_printed("1 of 2 messages do not decode: M.B: unknown type Block\n");
}

static void test_type_that_every_message_needs(void **state)
{
    assert_int_equal(examine("schema = layout('bcs', 'struct M { by: Author, v: Vote } struct Vote { view: u8 }'), "
                             "frame = length { bytes = 1 }, message = 'M', says = { Vote = vote('commit', {}) }",
                             slice_of("\2\1\7"), slice_of("")),
                     TC_EUSAGE);
    assert_printed("no M can be decoded: unknown type Author");
}

static void test_arrays_of_msgpack(void **state)
{
    assert_int_equal(
        examine("schema = msgpack { }, frame = length { bytes = 1 }, type = 'value[1]', says = { v = "
                "vote('commit', { view = 'value[2]', sequence = 'value[3].value[1]', value = 'value[4]' }) }",
                slice_of("\x0b\x94\xa1v\x03\x92\x07\xc0\xc4\x02\xaa\xbb"), slice_of("")),
        0);
    assert_printed("first  view 3  sequence 7  value aabb");
}

/* What is printed must load, with all fields. */
static void assert_loads(int argc, char **argv, const char *name)
{
    const struct tc_protocol *protocol;
    struct tc_error err = {0};
    char path[128];
    assert_int_equal(run_command(argc, argv), 0);
    assert_printed("sequence = \"ballot.sequenceNum\"");
    write_text(name, printed, path);
    if (tc_protocol_file_load(TC_SOURCE_LUA_DIR, path, "", &protocol, &err) != 0)
        fail_msg("%s", err.text);
    const struct tc_description *d = tc_described_of(protocol)->description;
    assert_non_null(d->codec->find(d->schema, "Ballot"));
    unlink(path);
}

static void test_new(void **state)
{
    static const char *const names[] = {"api", "api/chain", "other"};
    char folders[3][128], paths[3][128];
    for (size_t i = 0; i < 3; i++) {
        snprintf(folders[i], sizeof folders[i], "%s/%s", described_folder, names[i]);
        assert_int_equal(mkdir(folders[i], 0700), 0);
    }
    write_text("api/chain/types.proto",
               "\xef\xbb\xbfsyntax = \"proto3\";\r\nmessage Ballot { uint64 sequenceNum = 1; }\r\n", paths[0]);
    write_text("api/chain/hotstuff.proto",
               "syntax = \"proto3\"; import \"chain/types.proto\"; message Vote { Ballot ballot = 1; }", paths[1]);
    write_text("other/calls.proto",
               "syntax = \"proto3\"; import \"chain/hotstuff.proto\"; service S { rpc Cast(Vote) returns (Vote); }",
               paths[2]);
    assert_loads(4, (char *[]){"turncoat", "protocol", "--new", "api/chain/hotstuff.proto", NULL}, "new-1.lua");
    assert_printed("protocol \"my-hotstuff\"");
    assert_printed("message = \"Vote\"");
    assert_loads(6, (char *[]){"turncoat", "protocol", "--new", "-I", "api", "other/calls.proto", NULL}, "new-2.lua");
    assert_printed("link    = grpc { }");
    assert_int_equal(
        run_command(5, (char *[]){"turncoat", "protocol", "--new", "--proto_path=other:api", "calls.proto", NULL}), 0);
    assert_printed("proto { path = { \"other\", \"api\" }, \"calls.proto\" }");
    for (size_t i = 3; i-- > 0;)
        unlink(paths[i]);
    for (size_t i = 3; i-- > 0;)
        assert_int_equal(rmdir(folders[i]), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_http),
        cmocka_unit_test(test_several_in_a_frame),
        cmocka_unit_test(test_samples_and_counts),
        cmocka_unit_test(test_fields_that_never_occur),
        cmocka_unit_test(test_function_that_fails),
        cmocka_unit_test(test_reasons),
        cmocka_unit_test(test_type_that_every_message_needs),
        cmocka_unit_test(test_arrays_of_msgpack),
        cmocka_unit_test(test_new),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
