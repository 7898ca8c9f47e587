/* m:paths, m:alter and m:garble: every field is reached, changes are signed again, and a traitor forges nothing. */
#include "script_fixture.h"

#include "lua/host/config/protocol_file.h"
#include "proxy/wire/keys/keys.h"

#define JSON "schema = json {}, frame = delimited '\\n', type = 't',\n"
#define ROWS                                                                                                           \
    "says = { p = propose { view = 'v', value = 'x' }, v = vote('prepare', { view = 'v', value = 'x', signer = 'by' "  \
    "}),\n"                                                                                                            \
    "  c = view_change { view = 'v', signer = 'by', carries = { ['votes[]'] = 'v' } }, s = sync {},\n"                 \
    "  q = certificate('prepare', { view = 'v', value = 'x', signers = 'all[]' }), r = request {} }"
#define SIGNED JSON ROWS ", sign = hmac { as = 'hex', into = 'mac', over = function(m) return m.t .. m.v .. m.x end }"
#define CHANGE "{'t':'c','v':2,'by':0,'x':'','votes':[{'v':1,'x':'a','by':1,'n':5},{'v':1,'x':'a','by':3,'n':5}]}"

static struct world *describe(const char *entries)
{
    static unsigned count;
    const struct tc_protocol *protocol = NULL;
    struct world *w = world_new(4);
    char text[2048], path[64];
    snprintf(text, sizeof text, "return protocol 'altered-%u' { %s }", ++count, entries);
    write_file(path, text);
    if (tc_protocol_file_load(TC_SOURCE_LUA_DIR, path, "", &protocol, &w->err) != 0)
        fail_msg("%s", w->err.text);
    unlink(path);
    w->protocol = protocol->name;
    return w;
}

/* Runs the handler on a frame. In it, `to` gives a changed message and `why` the reason of a refusal. */
static void handle_frame(struct world *w, struct tc_slice frame, uint16_t from, const char *body)
{
    const struct tc_protocol_env env = world_env(w);
    struct tc_message m = {.from = from, .to = 3};
    char text[4096];
    snprintf(text, sizeof text,
             "local function to(path, how, of) return assert((of or m):alter(path, how)) end\n"
             "local function why(path, how) local lie, text = m:alter(path, how); assert(not lie); return text end\n%s",
             body);
    with_handler(w, text);
    assert_int_equal(tc_protocol_decode(tc_protocol_find(w->protocol), &env, frame, &w->messages, &m), 0);
    handles(w, &m);
    assert_int_equal(w->plan->check_count, 0); /* an error was not excused */
}

/* ' stands for " in the line. */
static void handle_line(struct world *w, const char *line, uint16_t from, const char *body)
{
    const size_t len = strlen(line);
    uint8_t *frame = tc_arena_alloc(&w->messages, len + 1);
    for (size_t i = 0; i < len; i++)
        frame[i] = line[i] == '\'' ? '"' : (uint8_t)line[i];
    frame[len] = '\n';
    handle_frame(w, (struct tc_slice){frame, len + 1}, from, body);
}

static void expect_line(const struct world *w, const char *line)
{
    char found[512];
    assert_int_equal(w->plan->verdict.frame_count, 1);
    const struct tc_slice frame = w->plan->verdict.frames[0];
    snprintf(found, sizeof found, "%.*s", (int)frame.len - 1, (const char *)frame.data);
    for (char *at = found; (at = strchr(at, '"'));)
        *at = '\'';
    assert_string_equal(found, line);
}

static void each_change_gives_its_message(void **state)
{
    static const char *const cases[][2] = {
        {"'n', { add = -1 }", "{'t':'s','n':6,'h':'f9','l':[1,2],'o':{'b':true},'e':[]}"},
        {"'n', { value = math.maxinteger }",
         "{'t':'s','n':9223372036854775807,'h':'f9','l':[1,2],'o':{'b':true},'e':[]}"},
        {"'l', { append = true }", "{'t':'s','n':7,'h':'f9','l':[1,2,0],'o':{'b':true},'e':[]}"},
        {"'e', { append = true }", "{'t':'s','n':7,'h':'f9','l':[1,2],'o':{'b':true},'e':[0]}"},
        {"'o.b', { omit = true }", "{'t':'s','n':7,'h':'f9','l':[1,2],'o':{},'e':[]}"},
        {"'l', { omit = true }", "{'t':'s','n':7,'h':'f9','o':{'b':true},'e':[]}"},
        {"'n', { absent = true }", "{'t':'s','n':null,'h':'f9','l':[1,2],'o':{'b':true},'e':[]}"},
        {"'h', { add = 1 }", "{'t':'s','n':7,'h':'f0','l':[1,2],'o':{'b':true},'e':[]}"},
        {"'h', { size = 5 }", "{'t':'s','n':7,'h':'f9f9f','l':[1,2],'o':{'b':true},'e':[]}"},
        {"'l', { size = -1 }", "{'t':'s','n':7,'h':'f9','l':[1],'o':{'b':true},'e':[]}"},
        {"'l', { times = 2 }", "{'t':'s','n':7,'h':'f9','l':[1,2,1,2],'o':{'b':true},'e':[]}"},
        {"'l[1]', { absent = true }", "{'t':'s','n':7,'h':'f9','l':[2],'o':{'b':true},'e':[]}"},
        {"'l[2]', { like = m, path = 'n' }", "{'t':'s','n':7,'h':'f9','l':[1,7],'o':{'b':true},'e':[]}"},
        {"'o.b', { value = false }", "{'t':'s','n':7,'h':'f9','l':[1,2],'o':{'b':false},'e':[]}"},
        {"'o', { size = 0 }", "{'t':'s','n':7,'h':'f9','l':[1,2],'o':{},'e':[]}"},
        {"'o', { like = to('o.b', { add = 1 }) }", "{'t':'s','n':7,'h':'f9','l':[1,2],'o':{'b':false},'e':[]}"},
    };
    struct world *w = describe(JSON ROWS);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char body[128];
        snprintf(body, sizeof body, "return replace(to(%s))", cases[i][0]);
        handle_line(w, "{'t':'s','n':7,'h':'f9','l':[1,2],'o':{'b':true},'e':[]}", 0, body);
        expect_line(w, cases[i][1]);
    }
    assert_true(tc_nodeset_has(&w->ledger.signed_for, 0)); /* though nothing was signed */
    world_free(w);
}

static void adding_to_base64_changes_the_bytes_that_it_stands_for(void **state)
{
    static const char *const cases[][2] = {
        {"{'t':'s','h':'o5Vgo5g='}", "{'t':'s','h':'o5Vgo6g='}"},
        {"{'t':'s','h':'o5Vgow=='}", "{'t':'s','h':'o5Vgpw=='}"},
        {"{'t':'s','h':'o5Vgo5Vgo5Vgo5Vgo5Vgow'}", "{'t':'s','h':'o5Vgo5Vgo5Vgo5Vgo5Vgpw'}"},
        {"{'t':'s','h':'0x00000000000000000000'}", "{'t':'s','h':'0x00000000000000000001'}"},
    };
    struct world *w = describe(JSON ROWS);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        handle_line(w, cases[i][0], 0, "return replace(to('h', { add = 1 }))");
        expect_line(w, cases[i][1]);
    }
    world_free(w);
}

static void a_large_number_is_written_back_as_it_was_read(void **state)
{
    struct world *w = describe(JSON ROWS);
    handle_line(
        w, "{'t':'s','n':18446744073709551614,'h':'f9'}", 0,
        "assert(math.ult(math.maxinteger, m.fields.n)) m = m:copy() m.fields.n = m.fields.n + 1 return replace(m)");
    expect_line(w, "{'t':'s','n':18446744073709551615,'h':'f9'}");
    world_free(w);
}

static void what_cannot_be_done_is_refused(void **state)
{
    struct world *w = describe(JSON ROWS);
    handle_line(
        w, "{'t':'s','n':7,'l':[1,2]}", 0,
        "for _, path in ipairs { '', '.', 'x', 'n.', 'n.n', 'n[1]', 'l[0]', 'l[3]', 'l[-1]', 'l[1', 'l[1]x',"
        "                        ('n.'):rep(300) } do\n"
        "  assert(why(path, { add = 1 }):find 'no such field', path) end\n"
        "assert(why('n', { value = 7 }):find 'stay as it is' and why('n', { value = 'x' }):find 'cannot hold')\n"
        "assert(why('l', { size = 1025 }) and why('l', { size = -3 }) and why('l', { times = math.maxinteger }))\n"
        "assert(why('n', { like = m, path = 'x' }):find 'other message')\n"
        "assert(not pcall(m.alter, m, 'n', {}) and not pcall(m.alter, m, 'n', { add = 0.5 }))");
    handle_line(w, "{'t':'s','n':7}", 1, "assert(why('n', { add = 1 }):find 'no traitor' and not m:garble(1))");
    assert_true(tc_nodeset_empty(&w->ledger.signed_for));
    world_free(w);
}

static void objects_in_text_are_reached(void **state)
{
    struct world *w = describe(JSON ROWS);
    handle_line(w, "{'t':'s','a':'{\\'n\\':1}','b':'eyJuIjoxfQ=='}", 0,
                "local all = {}; for i, part in ipairs(m:paths()) do all[i] = part.path .. ':' .. part.type end\n"
                "assert(table.concat(all, ' ') == 't:bytes a:bytes a.n:number b:bytes b.n:number')\n"
                "return replace(to('b.n', { value = 2 }, to('a.n', { value = 3 })))");
    expect_line(w, "{'t':'s','a':'{\\'n\\':3}','b':'eyJuIjoyfQ=='}");
    handle_line(w, "{'t':'new','n':1}", 0, "assert(m.type == 'other'); return replace(to('n', { add = 1 }))");
    expect_line(w, "{'t':'new','n':2}");
    world_free(w);
}

static void protobuf_in_bytes_is_reached(void **state)
{
    /* Outer { raw_report: Report { view: 5, small: 0, last: Part { n: 1 } }, digest: ff fe fd } */
    static const uint8_t frame[] = {13, 0x0a, 6, 0x08, 5, 0x1a, 2, 0x08, 1, 0x12, 3, 0xff, 0xfe, 0xfd};
    char schema[64], entries[256];
    write_file(schema, "syntax = \"proto3\"; message Part { uint64 n = 1; }"
                       "message Alike { uint64 a = 1; Part b = 3; }"
                       "message Report { uint64 view = 1; uint32 small = 2; Part last = 3; }"
                       "message Outer { bytes raw_report = 1; bytes digest = 2; }");
    snprintf(entries, sizeof entries,
             "schema = proto { '%s' }, frame = length { bytes = 1 }, message = 'Outer', says = { Outer = sync {"
             "  view = function(m) return decode('Report', m.raw_report).last.n end } }",
             strrchr(schema, '/') + 1);
    struct world *w = describe(entries);
    unlink(schema);
    handle_frame(w, (struct tc_slice){frame, sizeof frame}, 0,
                 "local all = {}; for i, part in ipairs(m:paths()) do all[i] = part.path end\n"
                 "assert(table.concat(all, ' ') == 'raw_report raw_report.view raw_report.small raw_report.last '\n"
                 "                                 .. 'raw_report.last.n digest')\n"
                 "assert(to('raw_report.last.n', { value = -1 }).view == -1)\n"
                 "assert(to('raw_report.small', { add = -1 }):paths()[3].value == 0xffffffff)\n"
                 "assert(why('raw_report.small', { value = 1 << 32 }))\n"
                 "assert(to('raw_report.last', { absent = true }).size == m.size - 4) -- `view` fails on it");
    world_free(w);
}

static void without_signatures_nothing_of_others_is_forged(void **state)
{
    struct world *w = describe(JSON ROWS);
    handle_line(w, CHANGE, 0,
                "assert(why('by', { add = 1 }):find 'another sender' and why('by', { absent = true }))\n"
                "for _, field in ipairs { 'v', 'x', 'by', 'n' } do\n"
                "  assert(why('votes[1].' .. field, { add = 1 }):find 'invent', field) end\n"
                "assert(to('v', { add = 1 }) and to('votes', { size = 1 }) and to('votes', { times = 2 }))\n"
                "for variant = 1, 150 do\n"
                "  local lie = m:garble(variant)\n"
                "  assert(not lie or not lie.decoded or lie.type ~= 'c' or lie.signer == 0) end\n"
                "assert(not m:is_anonymous())");
    handle_line(w, "{'t':'q','v':1,'x':'a','all':[0,1,2]}", 0,
                "assert(to('all', { size = 2 }) and why('all[3]', { value = 3 }) and why('x', { add = 1 }))");
    handle_line(w, "{'t':'v','v':1,'x':'a','by':2}", 0, "assert(why('v', { add = 1 }):find 'another node')");
    handle_line(w, "{'t':'r','n':1}", 0, "assert(why('n', { add = 1 }):find 'another node')");
    handle_line(w, "{'t':'p','v':1,'x':'a'}", 0, "assert(m:is_anonymous())");
    world_free(w);
}

static void the_traitors_signatures_are_made_again(void **state)
{
    struct world *w = describe(SIGNED);
    const struct tc_slice secret = {(const uint8_t *)"11112222333344445555666677778888aaaabbbbccccddddeeeeffff00009999",
                                    64};
    tc_keyring_free(w->keys);
    w->keys = tc_keyring_new(TC_SCHEME_ED25519);
    for (uint32_t node = 0; node < 4; node++)
        assert_int_equal(tc_keyring_add_foreign(w->keys, node, secret, &w->err), 0);
    handle_line(w,
                "{'t':'c','v':2,'by':0,'x':'','mac':'00','votes':[{'t':'v','v':1,'x':'a','by':0,'mac':'01'},"
                "{'t':'v','v':1,'x':'a','by':2,'mac':'02'}]}",
                0,
                "local own, other = to('votes[1].v', { add = 1 }), to('votes[2].v', { add = 1 })\n"
                "assert(own:verify() and own.statements[2]:verify() and own.statements[2].view == 2)\n"
                "local keys = {}; to('votes[2].v', { add = 1, keys = keys }); assert(keys[0] and not keys[2])\n"
                "assert(other:verify() and other.fields.votes[2].mac == '02')\n"
                "assert(not to('mac', { add = 1 }, own):verify() and to('by', { value = 9 }, own).fields.mac == "
                "own.fields.mac)\n"
                "assert(to('x', { size = 1 }):verify() and to('x', { absent = true }).fields.mac == '00')");
    world_free(w);
}

static void envelopes_of_the_reference_protocols_are_opened(void **state)
{
    struct world *w = world_new(4);
    with_handler(w, "local function ask(signer) return c:build('view-change', { view = 4 }):sign(signer) end\n"
                    "local new_view = c:build('new-view', { view = 4, view_changes = { ask(0) } }):sign(0)\n"
                    "local lie = assert(new_view:alter('view_changes[1].body.view', { add = 1, by = 0 }))\n"
                    "assert(lie:verify() and lie.statements[2].view == 5 and lie.statements[2]:verify())\n"
                    "assert(m:alter('envelope.requests', { size = 1 }):verify())\n"
                    "assert(m:alter('sequence', { value = -1 }).sequence == -1 and not m:is_anonymous())\n"
                    "assert(not m:alter('envelope.signature', { add = 1 }):verify() and m:garble(3).size == m.size)");
    handles(w, make_proposal(w, 0, 1, 0, 5, 2));
    world_free(w);
}

/* The variants of an enum share one place in memory. */
static void another_variant_replaces_the_statement(void **state)
{
    static const uint8_t frame[] = {2, 0, 7};
    struct world *w = describe(
        "schema = layout('scale', [[\nenum M { A(A), B(B) } struct A { n: u8 } struct B { x: Vec<u8>, y: Vec<u8> }]]),"
        "frame = length { bytes = 1 }, message = 'M', says = { A = propose { sequence = 'n' }, B = sync {} }");
    handle_frame(w, (struct tc_slice){frame, sizeof frame}, 0,
                 "local lie = to('envelope.B', { size = 0 }); assert(lie.type == 'B' and lie.size == 4)");
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_change_gives_its_message),
        cmocka_unit_test(a_large_number_is_written_back_as_it_was_read),
        cmocka_unit_test(adding_to_base64_changes_the_bytes_that_it_stands_for),
        cmocka_unit_test(what_cannot_be_done_is_refused),
        cmocka_unit_test(another_variant_replaces_the_statement),
        cmocka_unit_test(objects_in_text_are_reached),
        cmocka_unit_test(protobuf_in_bytes_is_reached),
        cmocka_unit_test(without_signatures_nothing_of_others_is_forged),
        cmocka_unit_test(the_traitors_signatures_are_made_again),
        cmocka_unit_test(envelopes_of_the_reference_protocols_are_opened),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
