/* The document model: each writer's layout, and that hostile text stays text in each format. */
#include "report_fixture.h"
#include "reports/document/write.h"

#include <sodium.h>

#define HOSTILE "</td>]]><svg onload=\"x\">'&|```[a](http://b)\033[2J\a\xff\xe2\x80\xae\n::error::c"

struct texts {
    struct tc_buf terminal, page, junit, markdown;
};

/* Frees the document. */
static struct texts write_all(struct tc_document *document)
{
    struct texts texts = {0};
    tc_doc_terminal(document, false, &texts.terminal);
    tc_doc_page(document, &texts.page);
    tc_doc_junit(document, &texts.junit);
    tc_doc_markdown(document, &texts.markdown);
    tc_doc_free(document);
    return texts;
}

static void free_texts(struct texts *texts)
{
    tc_buf_free(&texts->terminal);
    tc_buf_free(&texts->page);
    tc_buf_free(&texts->junit);
    tc_buf_free(&texts->markdown);
}

static size_t count(const struct tc_buf *text, const char *part)
{
    size_t found = 0;
    assert_false(text->failed);
    for (const char *at = strstr(tc_buf_get(text), part); at; at = strstr(at + 1, part))
        found++;
    return found;
}

/* Puts the text into every place that takes one, except for commands and listings. */
static struct texts write_everywhere(const char *text)
{
    static const enum tc_doc_kind kinds[] = {TC_DOC_SPAN, TC_DOC_STRONG,    TC_DOC_EMPHASIS, TC_DOC_SMALL, TC_DOC_CODE,
                                             TC_DOC_TIME, TC_DOC_PARAGRAPH, TC_DOC_HEADING,  TC_DOC_GROUP};
    struct tc_document document;
    struct tc_doc *root = tc_doc_begin(&document, text);
    root->has_contents = true;
    tc_doc_headline(root, &(struct tc_headline){TC_TONE_BAD, text, text, text});
    struct tc_doc *section = tc_doc_section(root, text, text);
    tc_doc_attribute(section, "data-name", text);
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        tc_doc_add(section, kinds[i], text);
    tc_doc_link(tc_doc_pair(tc_doc_pairs(section, 4), text, text), text, text);
    tc_doc_anchor(tc_doc_add(tc_doc_add(section, TC_DOC_LIST, NULL), TC_DOC_ITEM, text), text, text);
    struct tc_doc *table = tc_doc_table(section, &(struct tc_column){.name = text}, 1);
    tc_doc_status(tc_doc_cell(tc_doc_row(table), text), TC_TONE_GOOD, text);
    tc_doc_image(tc_doc_add(section, TC_DOC_FIGURE, text), text, &(struct tc_buf){0});
    tc_doc_add(root, TC_DOC_FOOTER, text);
    struct tc_doc *suite = tc_doc_suite(root, text, 1, text);
    struct tc_doc *test = tc_doc_case(suite, &(struct tc_case){text, text, text, 1});
    tc_doc_property(suite, "seed", text);
    tc_doc_outcome(test, TC_CASE_FAILED, text, text);
    tc_doc_text(test, text);
    tc_doc_attach(test, text);
    tc_doc_add(test, TC_DOC_OUTPUT, text);
    return write_all(&document);
}

/* Each format has as much markup with a hostile text as with a harmless one. */
static void hostile_text_adds_no_markup(void **state)
{
    static const char *const markup[] = {"<", ">", "\"", "'"}, *const never[] = {"\033", "\a", "\xff", "\xe2\x80\xae"};
    struct texts plain = write_everywhere("onload"), hostile = write_everywhere(HOSTILE);
    for (size_t i = 0; i < sizeof markup / sizeof *markup; i++) {
        assert_int_equal(count(&hostile.page, markup[i]), count(&plain.page, markup[i]));
        assert_int_equal(count(&hostile.junit, markup[i]), count(&plain.junit, markup[i]));
    }
    for (size_t i = 0; i < sizeof never / sizeof *never; i++) {
        assert_int_equal(count(&hostile.terminal, never[i]) + count(&hostile.page, never[i]), 0);
        assert_int_equal(count(&hostile.junit, never[i]) + count(&hostile.markdown, never[i]), 0);
    }
    assert_int_equal(count(&hostile.page, "onload"), count(&plain.page, "onload"));
    assert_int_equal(count(&hostile.junit, "&lt;svg onload=&quot;x&quot;&gt;&#39;&amp;"), 11);
    assert_int_equal(count(&hostile.terminal, "\n"), count(&plain.terminal, "\n"));
    assert_int_equal(count(&hostile.markdown, "\n"), count(&plain.markdown, "\n"));
    assert_int_equal(count(&hostile.markdown, "\\<svg onload=\"x\"\\>'\\&\\|\\`\\`\\`\\[a\\](http\\://b)"),
                     count(&plain.markdown, "onload"));
    free_texts(&plain);
    free_texts(&hostile);
}

static void text_neither_ends_nor_begins_a_block(void **state)
{
    struct tc_document document;
    struct tc_doc *root = tc_doc_begin(&document, NULL);
    struct tc_doc *fold = tc_doc_add(root, TC_DOC_FOLD, "<u>\n\n");
    tc_doc_add(fold, TC_DOC_COMMAND, "```\n<u>");
    tc_doc_add(root, TC_DOC_LISTING, "````\n<u>\033");
    tc_doc_add(root, TC_DOC_PARAGRAPH, "    ---");
    tc_doc_add(root, TC_DOC_PARAGRAPH, "1. a");
    struct texts texts = write_all(&document);
    assert_string_equal(texts.markdown.data, "\n<details><summary>&lt;u&gt;  </summary>\n\n````text\n``` <u>\n````\n"
                                             "\n</details>\n\n`````text\n````\n<u>?\n`````\n\n\\---\n\n1\\. a\n\n");
    assert_int_equal(count(&texts.page, "&lt;u&gt;"), 3);
    free_texts(&texts);
}

static void a_link_names_no_scheme_and_no_host(void **state)
{
    struct tc_document document;
    struct tc_doc *root = tc_doc_begin(&document, NULL);
    tc_doc_link(root, "javascript:x", "a");
    tc_doc_link(root, "//host/a b#c", "b");
    struct texts texts = write_all(&document);
    assert_int_equal(count(&texts.page, "<a href=\"javascript%3Ax\">a</a><a href=\".//host/a%20b%23c\">b</a>"), 1);
    free_texts(&texts);
}

static void a_table_is_laid_out_in_each_format(void **state)
{
    static const struct tc_column columns[] = {
        {.width = TC_DOC_FIT, .formats = TC_TERMINAL},
        {.name = "Name", .terminal_name = "n", .width = TC_DOC_FIT},
        {.name = "time", .is_number = true, .width = 7, .gap = 1},
    };
    struct tc_document document;
    struct tc_doc *table = tc_doc_table(tc_doc_begin(&document, NULL), columns, 3);
    for (int i = 0; i < 2; i++) {
        struct tc_doc *row = tc_doc_row(table);
        tc_doc_cell(row, NULL);
        tc_doc_cell(row, i == 0 ? "0→1" : "b");
        tc_doc_cell_duration(row, i == 0 ? 2000 : TC_NEVER_NS);
    }
    struct texts texts = write_all(&document);
    assert_string_equal(texts.terminal.data, "  n       time\n"
                                             "  0→1   2.0 µs\n"
                                             "  b          –\n");
    assert_string_equal(texts.markdown.data, "\n| Name | time |\n|---|--:|\n| 0→1 | 2.0 µs |\n| b | – |\n\n");
    assert_int_equal(count(&texts.page, "<tr><td data-l=\"Name\">b</td><td data-l=\"time\" class=\"num none\">–</td>"),
                     1);
    free_texts(&texts);
}

static void pairs_are_aligned_and_empty_ones_left_out(void **state)
{
    struct tc_document document;
    struct tc_doc *pairs = tc_doc_pairs(tc_doc_begin(&document, NULL), 5);
    tc_doc_pair(pairs, "empty", "");
    tc_doc_add(tc_doc_pair(pairs, "a", NULL), TC_DOC_LISTING, "one\ntwo");
    tc_doc_pair(pairs, "longer", "0→1")->cut = 2;
    tc_doc_text(tc_doc_only(tc_doc_pair(pairs, "page", NULL), TC_PAGE), "only");
    struct texts texts = write_all(&document);
    assert_string_equal(texts.terminal.data, "  a     one\n        two\n  longer 0…\n");
    assert_int_equal(count(&texts.page, "<dt>"), 3);
    assert_int_equal(count(&texts.page, "<dd>0→1</dd>"), 1);
    free_texts(&texts);
}

static void junit_counts_the_outcomes(void **state)
{
    struct tc_document document;
    struct tc_doc *root = tc_doc_begin(&document, NULL);
    for (int i = 0; i < 2; i++) {
        struct tc_doc *suite = tc_doc_suite(root, "s", 1.5, NULL);
        for (enum tc_case_outcome outcome = TC_CASE_PASSED; outcome <= TC_CASE_SKIPPED; outcome++)
            for (unsigned k = 0; k <= outcome; k++)
                tc_doc_outcome(tc_doc_case(suite, &(struct tc_case){.name = "c"}), outcome, NULL, "why");
    }
    struct texts texts = write_all(&document);
    assert_int_equal(count(&texts.junit, "tests=\"10\" failures=\"2\" errors=\"3\" skipped=\"4\" time=\"1.500\""), 2);
    assert_int_equal(count(&texts.junit, "tests=\"20\" failures=\"4\" errors=\"6\" skipped=\"8\" time=\"3.000\""), 1);
    assert_int_equal(texts.terminal.len, 0);
    free_texts(&texts);
}

static void the_policy_names_the_hash_of_each_script(void **state)
{
    struct tc_document document;
    tc_doc_script(tc_doc_begin(&document, NULL), "void 0;");
    struct texts texts = write_all(&document);
    assert_int_equal(count(&texts.page, "<script>"), 2);
    assert_int_equal(count(&texts.page, "'sha256-"), 2);
    for (const char *at = strstr(texts.page.data, "<script>"); at; at = strstr(at, "<script>")) {
        uint8_t digest[crypto_hash_sha256_BYTES];
        struct tc_buf hash = {0};
        at += strlen("<script>");
        crypto_hash_sha256(digest, (const uint8_t *)at, (size_t)(strstr(at, "</script>") - at));
        tc_buf_base64(&hash, (struct tc_slice){digest, sizeof digest});
        assert_int_equal(count(&texts.page, hash.data), 1);
        tc_buf_free(&hash);
    }
    free_texts(&texts);
}

/* Building goes on harmlessly after the limit. */
static void a_document_beyond_a_limit_is_refused(void **state)
{
    struct tc_document document;
    struct tc_error err = {0};
    struct tc_doc *root = tc_doc_begin(&document, NULL), *table = tc_doc_table(root, NULL, 0);
    for (size_t i = 0; i <= TC_DOC_COLUMNS_MAX; i++)
        tc_doc_column(table, &(struct tc_column){.name = "a"});
    tc_doc_cell_count(tc_doc_row(table), 1);
    tc_doc_text(tc_doc_title(tc_doc_section(root, "id", "title")), "more");
    tc_doc_outcome(tc_doc_case(tc_doc_suite(root, "s", 0, NULL), &(struct tc_case){0}), TC_CASE_ERROR, "a", "b");
    assert_int_equal(tc_doc_save(&document, TC_PAGE, dir, &err), TC_EMEMORY);
    struct texts texts = write_all(&document);
    assert_true(texts.terminal.failed && texts.page.failed && texts.junit.failed && texts.markdown.failed);
    free_texts(&texts);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hostile_text_adds_no_markup),
        cmocka_unit_test(text_neither_ends_nor_begins_a_block),
        cmocka_unit_test(a_link_names_no_scheme_and_no_host),
        cmocka_unit_test(a_table_is_laid_out_in_each_format),
        cmocka_unit_test(pairs_are_aligned_and_empty_ones_left_out),
        cmocka_unit_test(junit_counts_the_outcomes),
        cmocka_unit_test(the_policy_names_the_hash_of_each_script),
        cmocka_unit_test(a_document_beyond_a_limit_is_refused),
    };
    return cmocka_run_group_tests(tests, make_dir, remove_dir);
}
