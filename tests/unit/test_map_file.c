/* The file of a map of reactions: its text, what editors may do to it, and how a damaged one is refused. */
#define _GNU_SOURCE
#include "proxy/base/random.h"
#include "proxy/runner/sources/probe/map_file.h"
#include "reports/out.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define HEADER "turncoat-reactions\t1\tpbft\t4\n"
#define COUNT  "steady\tcommit\t-\t2\tcount\n"
#define VIEW   "steady\tcommit\tview\trefused\t+1 zero\n"

static char dir[] = "/tmp/tc-map-XXXXXX", path[64];
static struct tc_error err;

static int read_bytes(const char *bytes, size_t len, json_t **cells)
{
    FILE *file = fopen(path, "w");
    assert_true(file && fwrite(bytes, 1, len, file) == len && fclose(file) == 0);
    return tc_map_read(path, "pbft", 4, cells, &err);
}

static void assert_refused(const char *bytes, size_t len, const char *message)
{
    json_t *cells;
    assert_int_equal(read_bytes(bytes, len, &cells), TC_EUSAGE);
    assert_null(cells);
    if (!strstr(err.text, path) || !strstr(err.text, message))
        fail_msg("expected \"%s\", found \"%s\"", message, err.text);
}

static struct tc_buf write_map(const json_t *cells)
{
    struct tc_buf text = {0};
    if (tc_map_write(path, "pbft", 4, cells, &err) < 0)
        fail_msg("%s", err.text);
    assert_int_equal(tc_out_read(dir, "map.tsv", TC_MAP_BYTES_MAX, &text, &err), 0);
    return text;
}

static void add(json_t *cells, const char *scene, const char *type, const char *field, const char *variant,
                const char *answer)
{
    json_array_append_new(cells, json_pack("{s:s,s:s,s:s,s:s,s:s*}", "scene", scene, "type", type, "field", field,
                                           "variant", variant, "answer", answer));
}

static void test_cells_are_sorted_and_share_lines(void **state)
{
    json_t *cells = json_array();
    add(cells, "behind", "-", "-", "count", "unreached");
    add(cells, "lost", "new\tview", "votes[]", "grown", "does propose(view+1,new)");
    add(cells, "lost", "new\tview", "-", "count", NULL);
    add(cells, "steady", "commit", "view", "zero", "refused");
    add(cells, "steady", "commit", "view", "large", NULL);
    add(cells, "steady", "commit", "view", "+1", "refused");
    add(cells, "steady", "commit", "-", "count", "2");
    struct tc_buf text = write_map(cells);
    assert_string_equal(strstr(text.data, HEADER),
                        HEADER COUNT VIEW "lost\tnew\\x09view\t-\tvaries\tcount\n"
                                          "lost\tnew\\x09view\tvotes[]\tdoes propose(view+1,new)\tgrown\n"
                                          "behind\t-\t-\tunreached\tcount\nend\n");

    add(cells, "steady", "commit", "view", "+1", "accepted");
    assert_int_equal(tc_map_write(path, "pbft", 4, cells, &err), TC_EINTERNAL);
    json_decref(cells);
    assert_int_equal(tc_map_read(path, "pbft", 4, &cells, &err), 0);
    assert_int_equal(json_array_size(cells), 6);
    assert_int_equal(tc_json_integer(json_array_get(cells, 2), "line"), 7);
    json_decref(cells);

    for (size_t len = 0; len < text.len - 1; len++)
        assert_refused(text.data, len, "map.tsv:");
    tc_buf_free(&text);
}

static void test_what_editors_and_spreadsheets_save_is_read(void **state)
{
    static const char *const texts[] = {
        "\xef\xbb\xbf" HEADER COUNT VIEW "end",
        HEADER "steady\tcommit\t-\t2\tcount\r\n" VIEW "end\r\n\r\n",
        HEADER "steady\tcommit\t-\t2\tcount\r" VIEW "end\r",
        HEADER COUNT "\"steady\"\t commit \tview\trefused\t\"+1  zero\" \t\n\t\t\n\"# a, b\"\t\nend\t\t\t\t\n#\n",
    };
    json_t *expected, *cells;
    assert_int_equal(read_bytes(HEADER COUNT VIEW "end\n", strlen(HEADER COUNT VIEW "end\n"), &expected), 0);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        assert_int_equal(read_bytes(texts[i], strlen(texts[i]), &cells), 0);
        assert_true(json_equal(cells, expected));
        json_decref(cells);
    }
    json_decref(expected);
}

static void test_damage_is_refused_with_its_line(void **state)
{
    static const char *const rows[][2] = {
        {"", ":1: the map is empty"},
        {"\xff\xfet", "save it as UTF-8"},
        {COUNT, ":1: expected the header"},
        {"turncoat-reactions 1 pbft 4\n", "with tabs between them"},
        {"turncoat-reactions\t2\n", ": the map has format 2, but this turncoat reads formats up to 1"},
        {"turncoat-reactions\t1\traft\t4\n", ":1: the map is for the protocol \"raft\""},
        {"turncoat-reactions\t1\tpbft\t7\n", ":1: the map is for 7 replicas"},
        {HEADER COUNT "<<<<<<< HEAD\n", ":3: the map has the marker of a merge"},
        {HEADER "steady commit - 2 count\n", ":2: expected 5 columns"},
        {HEADER "steady\tcommit\t-\t2\tcount\tx\n", "found 6"},
        {HEADER "\033calm\tcommit\t-\t2\tcount\n", "found \"?calm\""},
        {HEADER "steady\tcommit\t-\trefused\tcount\n", ":2: expected a number"},
        {HEADER "steady\tcommit\t-\trefused\tsilence\n", "(nothing, crashes, varies)"},
        {HEADER "steady\tcommit\tview\trejected\tzero\n", "found \"rejected\""},
        {HEADER "steady\tcommit\tview\tdoes \tzero\n", "found \"does\""},
        {HEADER "steady\tcommit\tview\trefused\t1\n", ":2: expected variants"},
        {HEADER "steady\tcommit\tview\trefused\tzero,large\n", ":2: expected variants"},
        {HEADER "steady\tcommit\t\trefused\tzero\n", ":2: the field is missing"},
        {HEADER "steady\tcommit\ta\\x00\trefused\tzero\n", ":2: expected an escape"},
        {HEADER "steady\tcommit\ta\\xe4\trefused\tzero\n", ":2: the field is not in UTF-8"},
        {HEADER COUNT VIEW "steady\tcommit\tview\taccepted\tzero\n", "already has an answer in line 3"},
        {HEADER COUNT VIEW, ":3: the map is cut off"},
        {HEADER COUNT "end\n" VIEW, ":4: the map goes on"},
        {HEADER VIEW "end\n", ":2: the type \"commit\" has no line with its count"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        assert_refused(rows[i][0], strlen(rows[i][0]), rows[i][1]);
    assert_refused(HEADER "\0end", sizeof HEADER + 3, ":2: expected text");
}

static void test_limits_and_wrong_paths(void **state)
{
    struct tc_buf text = {0};
    json_t *cells;
    tc_buf_format(&text, HEADER "steady\t%0*d\t-\t2\tcount\n", (int)TC_MAP_TEXT_MAX + 1, 0);
    assert_refused(text.data, text.len, ":2: the type is longer");
    assert_int_equal(tc_map_read(text.data, "pbft", 4, &cells, &err), TC_EUSAGE);
    tc_buf_free(&text);
    tc_buf_add(&text, HEADER COUNT "steady\tcommit\tview\trefused\t");
    for (unsigned i = 0; i < TC_MAP_CELLS_MAX; i++)
        tc_buf_format(&text, "+%u ", i);
    assert_refused(text.data, text.len, ":3: the map has more than");
    tc_buf_free(&text);
    assert_int_equal(truncate(path, TC_MAP_BYTES_MAX + 1), 0);
    assert_int_equal(tc_map_read(path, "pbft", 4, &cells, &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "larger than"));
    assert_int_equal(tc_map_read(dir, "pbft", 4, &cells, &err), TC_EUSAGE);
    unlink(path);
    assert_int_equal(tc_map_read(path, "pbft", 4, &cells, &err), TC_ENOT_FOUND);
}

static void draw_text(uint64_t *seed, char text[static 32])
{
    static const char *const parts[] = {"", "", "a", " ", "\t", "\n", "\r", "\\", "\\e", "\"", "#", "-", "é", "end"};
    size_t len = 0;
    for (int i = 0; i < 3; i++) {
        *seed = tc_random_mix(*seed, 1);
        len +=
            (size_t)snprintf(text + len, 32 - len, "%s", parts[tc_random_below(*seed, sizeof parts / sizeof *parts)]);
    }
}

static json_t *draw_cells(uint64_t seed)
{
    json_t *cells = json_array();
    char type[32], field[32], variant[16], answer[40] = "does ";
    for (int i = 0; i < 24; i++) {
        const char *scene = i < 12 ? "twice" : "steady";
        if (i % 12 == 0) {
            draw_text(&seed, type);
            add(cells, scene, type, "-", "count", "3");
        }
        if (i % 3 == 0)
            draw_text(&seed, field);
        draw_text(&seed, answer + 5);
        snprintf(variant, sizeof variant, "+%d", i);
        add(cells, scene, type, field, variant, seed % 3 ? "refused" : answer);
    }
    return cells;
}

static void test_any_cells_are_read_back_and_their_order_does_not_matter(void **state)
{
    for (unsigned seed = 1; seed <= 200; seed++) {
        json_t *cells = draw_cells(seed), *back;
        struct tc_buf text = write_map(cells);
        assert_int_equal(tc_map_read(path, "pbft", 4, &back, &err), 0);
        size_t equal = 0;
        for (size_t i = 0; i < json_array_size(back); i++) {
            json_object_del(json_array_get(back, i), "line");
            for (size_t k = 0; k < json_array_size(cells); k++)
                equal += (size_t)json_equal(json_array_get(back, i), json_array_get(cells, k));
        }
        struct tc_buf again = write_map(back);
        if (equal != json_array_size(cells) || strcmp(text.data, again.data) != 0)
            fail_msg("seed %u:\n%s", seed, text.data);
        tc_buf_free(&text);
        tc_buf_free(&again);
        json_decref(cells);
        json_decref(back);
    }
}

static int make_dir(void **state)
{
    return !mkdtemp(dir) || snprintf(path, sizeof path, "%s/map.tsv", dir) < 0;
}

/* Fails if a temporary file was left. */
static int remove_dir(void **state)
{
    unlink(path);
    return rmdir(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_cells_are_sorted_and_share_lines),
        cmocka_unit_test(test_what_editors_and_spreadsheets_save_is_read),
        cmocka_unit_test(test_damage_is_refused_with_its_line),
        cmocka_unit_test(test_limits_and_wrong_paths),
        cmocka_unit_test(test_any_cells_are_read_back_and_their_order_does_not_matter),
    };
    return cmocka_run_group_tests(tests, make_dir, remove_dir);
}
