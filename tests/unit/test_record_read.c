/* Reads observations.jsonl as the recorder writes it: executions, views and phases, by the time of the trace. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proxy/base/nodeset.h"
#include "proxy/base/notes.h"
#include "reports/buf.h"
#include "reports/record/line.h"
#include "reports/record/parse.h"
#include "reports/record/read.h"
#include "reports/record/stream.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char folder[64], trace[128], path[128];

static void write_observations(const char *text)
{
    snprintf(folder, sizeof folder, "/tmp/tc-test-XXXXXX");
    assert_non_null(mkdtemp(folder));
    snprintf(trace, sizeof trace, "%s/trace.pcap", folder);
    snprintf(path, sizeof path, "%s/observations.jsonl", folder);
    if (!text)
        return;
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    fclose(file);
}

static void clean(void)
{
    unlink(path);
    rmdir(folder);
}

static void written_observations_are_read_back(void **state)
{
    struct tc_operation operations[2] = {{.client = 128}, {.client = 129}};
    struct tc_observation sent[] = {
        {.kind = TC_OBS_LINK_UP, .time_ns = 1000, .node = 0, .peer = 1, .text = ""},
        {.kind = TC_OBS_PHASE, .time_ns = 900, .node = TC_NODE_NONE, .phase.phase = TC_RUN_DURING, .text = ""},
        {.kind = TC_OBS_EXECUTED, .time_ns = 5000, .node = 2, .text = ""},
        {.kind = TC_OBS_EXECUTED, .time_ns = 5500, .node = 2, .executed.origin = TC_EXEC_REPLAYED, .text = ""},
        {.kind = TC_OBS_VIEW, .time_ns = 7000, .node = 3, .view = {4, true, 500}, .text = ""},
    };
    sent[2].executed.view = 1;
    sent[2].executed.sequence = 41;
    sent[2].executed.operations = operations;
    sent[2].executed.operation_count = 2;
    sent[2].executed.value.state = TC_VALUE_BYTES;
    memset(sent[2].executed.value.bytes, 0xab, TC_VALUE_SIZE);
    struct tc_buf text = {0};
    for (size_t i = 0; i < sizeof sent / sizeof sent[0]; i++) {
        tc_record_hashed_members(&text, &sent[i]);
        tc_record_unhashed_members(&text, &sent[i]);
    }
    write_observations(text.data);
    struct tc_record_events events;
    struct tc_error err = {0};
    assert_int_equal(tc_record_events_read(trace, &events, &err), 0);
    assert_true(events.present);
    assert_int_equal(events.count, 3);
    assert_int_equal(events.items[0].observation.phase.phase, TC_RUN_DURING);
    assert_int_equal(events.items[0].time_ns, 0);
    const struct tc_record_event *executed = &events.items[1];
    assert_int_equal(executed->time_ns, 4000);
    assert_int_equal(executed->observation.node, 2);
    assert_int_equal(executed->observation.executed.view, 1);
    assert_int_equal(executed->observation.executed.sequence, 41);
    assert_int_equal(executed->observation.executed.operation_count, 2);
    assert_memory_equal(&executed->observation.executed.value, &sent[2].executed.value, sizeof(struct tc_value));
    assert_int_equal(events.items[2].observation.view.view, 4);
    assert_true(events.items[2].observation.view.active);
    assert_int_equal(events.items[2].observation.view.timeout_ns, 500);
    tc_record_events_free(&events);
    tc_buf_free(&text);
    clean();
}

static void a_missing_file_is_accepted_and_a_malformed_line_is_not(void **state)
{
    struct tc_record_events events;
    struct tc_error err = {0};
    write_observations(NULL);
    assert_int_equal(tc_record_events_read(trace, &events, &err), 0);
    assert_false(events.present);
    tc_record_events_free(&events);
    clean();
    write_observations("{\"t\":1,\"e\":\"view\",\"node\":0}\n{\"t\":\n");
    assert_int_equal(tc_record_events_read(trace, &events, &err), TC_EMALFORMED);
    assert_non_null(strstr(err.text, "observations.jsonl:2: "));
    tc_record_events_free(&events);
    clean();
}

/* A value deleted in a spreadsheet must not count as 0: that would change the verdict silently. */
static void a_value_of_a_wrong_type_is_an_error(void **state)
{
    static const char *const lines[][2] = {
        {"{\"t\":null,\"e\":\"link_up\",\"node\":1}", "2: expected a number as \"t\""},
        {"{\"e\":\"link_up\",\"node\":1}", "2: expected a number as \"t\""},
        {"{\"t\":3,\"e\":\"stable\",\"node\":1,\"seq\":\"n/a\"}", "2: expected a number as \"seq\""},
        {"{\"t\":3,\"e\":\"view\",\"node\":1,\"view\":1,\"active\":\"TRUE\"}",
         "2: expected true or false as \"active\""},
        {"{\"t\":3,\"e\":\"executed\",\"node\":1,\"ops\":[{\"client\":128,\"ts\":\"1,5\"}]}",
         "2: expected a number as \"ts\""},
    };
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        struct tc_record_stream *stream;
        struct tc_error err = {0};
        char text[256];
        snprintf(text, sizeof text, "{\"t\":1,\"e\":\"wall\",\"ns\":5}\n%s\n", lines[i][0]);
        write_observations(text);
        assert_int_equal(tc_record_stream_open(path, &stream, &err), TC_EMALFORMED);
        assert_null(stream);
        assert_non_null(strstr(err.text, lines[i][1]));
        clean();
    }
}

static void an_unknown_kind_or_a_higher_format_is_an_error(void **state)
{
    static const struct {
        const char *line;
        int status;
    } rows[] = {
        {"{\"t\":0,\"e\":\"format\",\"format\":1}", 0},
        {"{\"e\":\"format\",\"format\":99}", TC_EUNSUPPORTED},
        {"{\"e\":\"format\",\"format\":\"one\"}", TC_EMALFORMED},
        {"{\"t\":1,\"e\":\"View\"}", TC_EMALFORMED},
        {"{\"t\":1}", TC_EMALFORMED},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct tc_record_events events;
        struct tc_record_stream *stream;
        struct tc_error err = {0};
        char text[256];
        snprintf(text, sizeof text, "%s\n{\"t\":1,\"e\":\"wall\",\"ns\":5}\n", rows[i].line);
        write_observations(text);
        assert_int_equal(tc_record_stream_open(path, &stream, &err), rows[i].status);
        assert_int_equal(tc_record_events_read(trace, &events, &err), rows[i].status);
        tc_record_stream_close(stream);
        tc_record_events_free(&events);
        clean();
    }
}

/* Saved by editors and other programs: byte-order mark, line endings, spacing, order, empty lines. */
static const char saved[] = "\xef\xbb\xbf{\"ns\": 1000000000, \"e\": \"wall\", \"t\": 5.0}\r\n"
                            "{\"node\": 1, \"t\": 10, \"e\": \"link_up\"}\r\n\r\n"
                            "{ \"active\" : true, \"e\" : \"view\", \"node\" : 2.0, \"t\" : 30, \"view\" : 4.0 }\r\n"
                            "{\"e\": \"end\", \"t\": \"40\"}\r\n \r\n";

static void files_saved_by_editors_are_read(void **state)
{
    struct tc_record_events events;
    struct tc_record_stream *stream;
    struct tc_observation o;
    struct tc_error err = {0};
    uint64_t wall_ns;
    write_observations(saved);
    assert_int_equal(tc_record_events_read(trace, &events, &err), 0);
    assert_int_equal(events.count, 1);
    assert_int_equal(events.items[0].time_ns, 20);
    assert_int_equal(events.items[0].observation.view.view, 4);
    tc_record_events_free(&events);
    assert_int_equal(tc_record_stream_open(path, &stream, &err), 0);
    assert_true(tc_record_stream_wall(stream, &wall_ns));
    assert_int_equal(wall_ns, 999999995);
    assert_true(tc_record_stream_ended(stream));
    assert_int_equal(tc_record_stream_last_ns(stream), 40);
    assert_int_equal(tc_record_stream_first_link_ns(stream), 10);
    assert_int_equal(tc_record_stream_kinds(stream), 1u << TC_OBS_LINK_UP | 1u << TC_OBS_VIEW);
    assert_true(tc_nodeset_has(tc_record_stream_sources(stream), 2));
    assert_int_equal(tc_nodeset_count(tc_record_stream_sources(stream)), 1);
    assert_int_equal(tc_record_stream_next(stream, &o, &err), 1);
    assert_int_equal(o.kind, TC_OBS_LINK_UP);
    assert_int_equal(tc_record_stream_next(stream, &o, &err), 1);
    assert_int_equal(o.node, 2);
    assert_int_equal(o.view.view, 4);
    assert_int_equal(tc_record_stream_next(stream, &o, &err), 0);
    tc_record_stream_close(stream);
    clean();
    write_observations("\xff\xfe{");
    assert_int_equal(tc_record_stream_open(path, &stream, &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "UTF-16"));
    clean();
}

static struct tc_arena arena;

/* The result is valid until the next call. */
static void read_back(const struct tc_observation *sent, struct tc_observation *read)
{
    struct tc_buf text = {0};
    tc_arena_free(&arena);
    tc_arena_init(&arena, 4096);
    tc_record_hashed_members(&text, sent);
    tc_record_unhashed_members(&text, sent);
    json_t *line = json_loads(text.data, 0, NULL);
    assert_non_null(line);
    assert_true(tc_record_parse(line, &arena, read));
    json_decref(line);
    tc_buf_free(&text);
}

static void members_and_accusations_are_read(void **state)
{
    struct tc_observation sent = {.kind = TC_OBS_MEMBER, .node = 2, .peer = TC_NODE_NONE, .text = ""}, read;
    sent.member.sequence = 41;
    sent.member.index = 1;
    sent.member.count = 4;
    sent.member.power = 1000000;
    sent.member.node = 3;
    memset(sent.member.public_key, 0xa7, sizeof sent.member.public_key);
    read_back(&sent, &read);
    assert_int_equal(read.member.sequence, 41);
    assert_int_equal(read.member.index, 1);
    assert_int_equal(read.member.count, 4);
    assert_int_equal(read.member.power, 1000000);
    assert_int_equal(read.member.node, 3);
    assert_memory_equal(read.member.public_key, sent.member.public_key, sizeof sent.member.public_key);
    sent.member.node = TC_NODE_NONE;
    read_back(&sent, &read);
    assert_int_equal(read.member.node, TC_NODE_NONE);

    struct tc_statement statements[3] = {{.signer = TC_NODE_NONE}, {.signer = 1, .view = 2, .sequence = 40}};
    const struct tc_message message = {.statements = statements, .statement_count = 3};
    sent = (struct tc_observation){.kind = TC_OBS_ACCUSED, .node = 2, .peer = TC_NODE_NONE, .text = ""};
    sent.accused.sequence = 42;
    sent.accused.message = &message;
    read_back(&sent, &read);
    assert_int_equal(read.accused.sequence, 42);
    assert_int_equal(read.accused.message->statement_count, 2);
    assert_int_equal(read.accused.message->statements[1].signer, 1);
    assert_int_equal(read.accused.message->statements[1].sequence, 40);
    statements[1].signer = TC_NODE_NONE;
    read_back(&sent, &read);
    assert_null(read.accused.message);
    tc_arena_free(&arena);
}

static void lost_connections_are_read(void **state)
{
    struct tc_observation sent = {.kind = TC_OBS_OVERFLOW, .node = 2, .peer = TC_NODE_NONE, .text = ""}, read;
    read_back(&sent, &read);
    assert_int_equal(read.kind, TC_OBS_OVERFLOW);
    assert_false(read.not_carried);
    sent.not_carried = true;
    read_back(&sent, &read);
    assert_true(read.not_carried);
    assert_int_equal(read.node, 2);
    tc_arena_free(&arena);
}

static void numbers_of_64_bits_are_read(void **state)
{
    const struct tc_observation sent = {.kind = TC_OBS_VIEW, .node = 1, .peer = TC_NODE_NONE, .view.view = UINT64_MAX};
    struct tc_observation read;
    read_back(&sent, &read);
    assert_true(read.view.view == UINT64_MAX);
    assert_int_equal(read.node, 1);
    assert_int_equal(read.peer, TC_NODE_NONE);
}

static void faults_are_read(void **state)
{
    struct tc_observation sent = {.kind = TC_OBS_FAULTS, .node = TC_NODE_NONE, .peer = TC_NODE_NONE, .text = ""}, read;
    sent.faults = (struct tc_faults){.healed_ns = TC_NEVER_NS, .effective = 7, .active = true, .away = true};
    tc_nodeset_add(&sent.faults.liveness, 3);
    tc_nodeset_add(&sent.faults.disk_failed, 2);
    sent.faults.is_settling = true;
    read_back(&sent, &read);
    assert_true(tc_nodeset_equal(&read.faults.liveness, &sent.faults.liveness));
    assert_true(tc_nodeset_equal(&read.faults.disk_failed, &sent.faults.disk_failed));
    assert_true(read.faults.healed_ns == TC_NEVER_NS);
    assert_int_equal(read.faults.effective, 7);
    assert_true(read.faults.active && read.faults.away && read.faults.is_settling);
    sent.faults.away = false;
    read_back(&sent, &read);
    assert_false(read.faults.away);
    tc_arena_free(&arena);
}

static void kinds_and_tables_are_read(void **state)
{
    struct tc_observation sent = {.kind = TC_OBS_NOTE, .note = {TC_NOTE_TABLE, "a \"name\"", "{\"at\":[1,2]}"}}, read;
    read_back(&sent, &read);
    assert_int_equal(read.note.kind, TC_NOTE_TABLE);
    assert_string_equal(read.note.name, sent.note.name);
    assert_string_equal(read.note.table, sent.note.table);
    for (int kind = 0; kind < TC_NOTE_KINDS; kind++) {
        sent = (struct tc_observation){.kind = TC_OBS_OVERFLOW, .note = {.kind = (uint8_t)kind}};
        read_back(&sent, &read);
        assert_int_equal(read.note.kind, kind);
        assert_null(read.note.table);
    }
    sent = (struct tc_observation){.kind = TC_OBS_NODE_EXIT, .exit = {.is_endless = true}};
    read_back(&sent, &read);
    assert_true(read.exit.is_endless && !read.exit.is_disk_full);
    sent = (struct tc_observation){.kind = TC_OBS_HALTED, .exit = {.is_disk_full = true}};
    read_back(&sent, &read);
    assert_true(read.exit.is_disk_full && !read.exit.is_endless);
    tc_arena_free(&arena);
}

/* Otherwise the recordings of released versions would no longer repeat. */
static void the_hashed_line_has_no_kind(void **state)
{
    const struct tc_observation note = {
        .kind = TC_OBS_NOTE, .node = TC_NODE_NONE, .text = "x", .note = {.kind = TC_NOTE_RELOAD}};
    struct tc_buf line = {0};
    tc_record_hashed_members(&line, &note);
    assert_string_equal(tc_buf_get(&line), "{\"t\":0,\"e\":\"note\",\"id\":0,\"text\":\"x\"}\n");
    tc_record_unhashed_members(&line, &note);
    assert_string_equal(tc_buf_get(&line), "{\"t\":0,\"e\":\"note\",\"id\":0,\"text\":\"x\",\"kind\":\"reload\"}\n");
    tc_buf_free(&line);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(written_observations_are_read_back),
        cmocka_unit_test(a_missing_file_is_accepted_and_a_malformed_line_is_not),
        cmocka_unit_test(a_value_of_a_wrong_type_is_an_error),
        cmocka_unit_test(files_saved_by_editors_are_read),
        cmocka_unit_test(an_unknown_kind_or_a_higher_format_is_an_error),
        cmocka_unit_test(members_and_accusations_are_read),
        cmocka_unit_test(numbers_of_64_bits_are_read),
        cmocka_unit_test(kinds_and_tables_are_read),
        cmocka_unit_test(the_hashed_line_has_no_kind),
        cmocka_unit_test(faults_are_read),
        cmocka_unit_test(lost_connections_are_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
