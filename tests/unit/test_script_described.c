/* Attacks on protocols that a file describes: what the description lacks or gets wrong is no error of the script; and
 * traitors of an organisation. */
#include "script_fixture.h"

#include "lua/host/config/protocol_file.h"

#define ROWS(slot, vote)                                                                                               \
    "schema = json {}, frame = delimited '\\n', type = 't',\n"                                                         \
    "says = { p = propose { " slot ", value = 'x' }, v = vote('prepare', { " slot ", " vote " }) },\n"
#define PLACE  "view = 'v', sequence = 's'"
#define SECOND "second = function(m) m.x = m.x .. '!' end"

static const struct tc_protocol *describe(struct world *w, const char *entries)
{
    static unsigned count;
    const struct tc_protocol *protocol = NULL;
    char text[1024], path[64];
    snprintf(text, sizeof text, "return protocol 'attacked-%u' { %s }", ++count, entries);
    write_file(path, text);
    if (tc_protocol_file_load(TC_SOURCE_LUA_DIR, path, "", &protocol, &w->err) != 0)
        fail_msg("%s", w->err.text);
    unlink(path);
    w->protocol = protocol->name;
    return protocol;
}

static int send_message(struct world *w, char type, uint16_t from, uint16_t to)
{
    const struct tc_protocol_env env = world_env(w);
    char line[64];
    struct tc_message m = {.from = from};
    const size_t len = (size_t)snprintf(line, sizeof line, "{\"t\":\"%c\",\"v\":0,\"s\":5,\"x\":\"op\"}\n", type);
    const struct tc_slice frame = tc_arena_copy(&w->messages, (struct tc_slice){(const uint8_t *)line, len});
    assert_int_equal(tc_protocol_decode(tc_protocol_find(w->protocol), &env, frame, &w->messages, &m), 0);
    m.to = to;
    tc_message_set_key(&m);
    return world_message(w, &m);
}

/* The reason of the open claim `description` in the latest plan; NULL: there is none. */
static const char *find_excuse(const struct world *w)
{
    for (uint32_t i = 0; i < w->plan->check_count; i++)
        if (strcmp(w->plan->checks[i].name, "description") == 0 && w->plan->checks[i].outcome == TC_OPEN)
            return w->plan->checks[i].why;
    return NULL;
}

static struct world *begin_conflicting_votes(const char *entries)
{
    struct world *w = world_new(4);
    describe(w, entries);
    assert_true(world_attack(w, "conflicting-votes") == 0 && world_begin(w) == 0);
    assert_int_equal(send_message(w, 'p', 0, 1), 0);
    return w;
}

static void rows_without_a_view_are_attacked(void **state)
{
    struct world *w = begin_conflicting_votes(ROWS("sequence = 's'", "value = 'x'") SECOND);
    assert_int_equal(send_message(w, 'v', 1, 2), 0);
    assert_true(w->plan->verdict.verb == TC_REPLACE && w->plan->verdict.frame_count == 2 && !find_excuse(w));
    world_free(w);
}

static void a_failing_function_leaves_a_claim_open(void **state)
{
    struct world *w = begin_conflicting_votes(ROWS(PLACE, "value = 'x'") "second = function() error 'broken' end");
    assert_non_null(strstr(find_excuse(w), "second failed on 30 bytes ('{\"t"));
    world_free(w);
    w = begin_conflicting_votes(ROWS(PLACE, "value = 'x', vote_for = function() error 'broken' end") SECOND);
    assert_int_equal(send_message(w, 'v', 1, 2), 0);
    assert_int_equal(w->plan->verdict.verb, TC_FORWARD);
    assert_non_null(strstr(find_excuse(w), "says.v.vote_for failed on 30 bytes"));
    world_free(w);
}

static void a_users_script_is_excused_only_for_the_description(void **state)
{
    struct world *w = world_new(4);
    describe(w, ROWS(PLACE, "value = 'x'") "second = function() error 'broken' end");
    assert_int_equal(world_text(w, "return attack 'mine' { summary = '.', kinds = 'all', on_message = function(c, m)\n"
                                   "  if m.kind == 'propose' then return replace(m:perturb()) end\n"
                                   "  return m.fields.absent end }"),
                     0);
    assert_true(world_begin(w) == 0 && send_message(w, 'p', 0, 1) == 0 && find_excuse(w));
    assert_int_equal(send_message(w, 'v', 1, 2), TC_ESCRIPT);
    world_free(w);
}

static void check_lack(const char *entries, const char *expected)
{
    struct world *w = world_new(4);
    const struct tc_protocol *protocol = describe(w, entries);
    assert_int_equal(world_attack(w, "conflicting-votes"), 0);
    const char *lacks = tc_protocol_lacks(protocol, tc_script_info(w->script));
    assert_true(expected ? lacks && strstr(lacks, expected) : !lacks);
    world_free(w);
}

static void attacks_that_cannot_work_are_not_listed(void **state)
{
    check_lack(ROWS(PLACE, "value = function(m) return m.x end") SECOND, "'vote_for'");
    check_lack(ROWS(PLACE, "value = function(m) return m.x end") SECOND ", vote_for = function() end", NULL);
    check_lack(ROWS(PLACE, "value = 'x'") SECOND ", decode = from_base64", "'encode'");
}

/* The traitors, a bit for each, of an attack that names these. -1: it is refused. */
static int find_traitors(const char *named, const char *organisation)
{
    static const char *const organisations[] = {"A", "B", "B", "C", "C", "", "A"};
    struct world *w = world_new(7);
    char text[256];
    snprintf(text, sizeof text, "return attack 'mine' { summary = '.', traitors = %s, on_start = function() end }",
             named);
    write_file(w->path, text);
    const struct tc_script_config config = {.path = w->path,
                                            .lua_dir = TC_SOURCE_LUA_DIR,
                                            .protocol = tc_protocol_find("pbft"),
                                            .env = world_env(w),
                                            .ledger = &w->ledger,
                                            .organisations = organisations,
                                            .traitors_of = organisation};
    if (tc_script_load(&config, &w->script, &w->err) != 0)
        fail_msg("%s", w->err.text);
    int bits = world_begin(w) == 0 ? 0 : -1;
    for (uint32_t node = 0; bits >= 0 && node < 7; node++)
        bits |= tc_nodeset_has(&w->ledger.traitors, node) << node;
    world_free(w);
    return bits;
}

static void traitors_are_chosen_by_organisation(void **state)
{
    assert_int_equal(find_traitors("'A'", NULL), 0x41);
    assert_int_equal(find_traitors("function(c) return c:organisation 'C' end", NULL), 0x18);
    assert_int_equal(find_traitors("{ 0 }", "B"), 0x02);
    assert_int_equal(find_traitors("{ 2 }", "B"), 0x04);
    assert_int_equal(find_traitors("{ 0, 3, 5 }", "C"), 0x18);
    assert_int_equal(find_traitors("'D'", NULL), -1);
    assert_int_equal(find_traitors("''", NULL), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_without_a_view_are_attacked),
        cmocka_unit_test(a_failing_function_leaves_a_claim_open),
        cmocka_unit_test(a_users_script_is_excused_only_for_the_description),
        cmocka_unit_test(attacks_that_cannot_work_are_not_listed),
        cmocka_unit_test(traitors_are_chosen_by_organisation),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
