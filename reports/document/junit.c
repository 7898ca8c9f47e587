/* The suites of a document as JUnit XML. */
#include "tree.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

/* A file is BEGIN, the sums of all suites, BEGIN_END, the suites and END. */
#define BEGIN     "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"turncoat\""
#define BEGIN_END ">\n"
#define END       "</testsuites>\n"

struct sums {
    unsigned tests, of[TC_CASE_SKIPPED + 1];
    double seconds;
};

/* The first node of this kind from `node` on; NULL: none. */
static const struct tc_doc *find_kind(const struct tc_doc *node, enum tc_doc_kind kind)
{
    while (node && node->_kind != kind)
        node = node->_next;
    return node;
}

/* XML parsers replace a line end in an attribute by a space, so a space is written. */
static void write_attribute(const char *name, const char *value, struct tc_buf *out)
{
    tc_buf_format(out, " %s=\"", name);
    for (const char *end; (end = strpbrk(value, "\t\n")); value = end + 1) {
        tc_buf_escape_bytes(out, TC_ESCAPE_MARKUP, value, (size_t)(end - value));
        tc_buf_add(out, " ");
    }
    tc_buf_escape(out, TC_ESCAPE_MARKUP, value);
    tc_buf_add(out, "\"");
}

static void write_optional(const struct tc_doc *node, const char *name, struct tc_buf *out)
{
    if (*tc_doc_field(node, name))
        write_attribute(name, tc_doc_field(node, name), out);
}

static void count_cases(const struct tc_doc *suite, struct sums *sums)
{
    sums->seconds += suite->_seconds;
    for (const struct tc_doc *test = suite->_children.first; test; test = test->_next) {
        if (test->_kind != TC_DOC_CASE)
            continue;
        assert(test->_outcome <= TC_CASE_SKIPPED);
        sums->tests++;
        sums->of[test->_outcome]++;
    }
}

static void write_sums(const struct sums *sums, struct tc_buf *out)
{
    tc_buf_format(out, " tests=\"%u\" failures=\"%u\" errors=\"%u\" skipped=\"%u\" time=\"%.3f\"", sums->tests,
                  sums->of[TC_CASE_FAILED], sums->of[TC_CASE_ERROR], sums->of[TC_CASE_SKIPPED], sums->seconds);
}

static bool has_output(const struct tc_doc *node)
{
    return find_kind(node->_details.first, TC_DOC_ATTACHMENT) || find_kind(node->_children.first, TC_DOC_OUTPUT);
}

/* A quoted log line must not name a file to attach. */
static void write_without_attachments(const struct tc_doc *output, struct tc_buf *out)
{
    TC_AUTO(tc_buf) text = {0};
    tc_doc_plain_escaped(output, &text);
    const char *rest = tc_buf_get(&text);
    for (const char *mark; (mark = strstr(rest, "[[ATTACHMENT|")); rest = mark + 1)
        tc_buf_format(out, "%.*s[ ", (int)(mark - rest), rest);
    tc_buf_add(out, rest);
    out->failed |= text.failed;
}

/* Jenkins and GitLab find attachments in the output, each on a line of its own. */
static void write_output(const struct tc_doc *node, const char *indent, struct tc_buf *out)
{
    const char *before = "";
    if (!has_output(node))
        return;
    tc_buf_format(out, "%s<system-out>", indent);
    for (const struct tc_doc *detail = node->_details.first; detail; detail = detail->_next) {
        if (detail->_kind != TC_DOC_ATTACHMENT)
            continue;
        tc_buf_format(out, "%s[[ATTACHMENT|", before);
        tc_buf_escape(out, TC_ESCAPE_MARKUP, tc_buf_get(&detail->_text));
        tc_buf_add(out, "]]");
        before = "\n";
    }
    for (const struct tc_doc *child = node->_children.first; child; child = child->_next) {
        if (child->_kind != TC_DOC_OUTPUT)
            continue;
        tc_buf_add(out, before);
        write_without_attachments(child, out);
        before = "\n";
    }
    tc_buf_add(out, "</system-out>\n");
}

static void write_case(const struct tc_doc *test, struct tc_buf *out)
{
    static const char *const tags[] = {
        [TC_CASE_FAILED] = "failure", [TC_CASE_ERROR] = "error", [TC_CASE_SKIPPED] = "skipped"};
    const char *tag = tags[test->_outcome];
    tc_buf_add(out, "    <testcase");
    write_attribute("classname", tc_doc_field(test, "classname"), out);
    write_attribute("name", tc_doc_field(test, "name"), out);
    write_optional(test, "file", out);
    tc_buf_format(out, " time=\"%.3f\"", test->_seconds);
    if (!tag && !has_output(test)) {
        tc_buf_add(out, "/>\n");
        return;
    }
    tc_buf_add(out, ">\n");
    if (tag) {
        tc_buf_format(out, "      <%s", tag);
        write_optional(test, "type", out);
        write_attribute("message", tc_doc_field(test, "message"), out);
        tc_buf_add(out, ">");
        tc_doc_plain_escaped(test, out);
        tc_buf_format(out, "</%s>\n", tag);
    }
    write_output(test, "      ", out);
    tc_buf_add(out, "    </testcase>\n");
}

static void write_properties(const struct tc_doc *suite, struct tc_buf *out)
{
    const struct tc_doc *property = find_kind(suite->_details.first, TC_DOC_PROPERTY);
    if (!property)
        return;
    tc_buf_add(out, "    <properties>\n");
    for (; property; property = find_kind(property->_next, TC_DOC_PROPERTY)) {
        tc_buf_add(out, "      <property");
        write_attribute("name", property->_name, out);
        write_attribute("value", tc_buf_get(&property->_text), out);
        tc_buf_add(out, "/>\n");
    }
    tc_buf_add(out, "    </properties>\n");
}

static void write_suite(const struct tc_doc *suite, struct tc_buf *out)
{
    struct sums sums = {0};
    count_cases(suite, &sums);
    tc_buf_add(out, "  <testsuite");
    write_attribute("name", tc_doc_field(suite, "name"), out);
    write_sums(&sums, out);
    write_optional(suite, "timestamp", out);
    tc_buf_add(out, ">\n");
    write_properties(suite, out);
    for (const struct tc_doc *test = suite->_children.first; test; test = test->_next)
        if (test->_kind == TC_DOC_CASE)
            write_case(test, out);
    write_output(suite, "    ", out);
    tc_buf_add(out, "  </testsuite>\n");
}

static void write_suites(const struct tc_document *document, struct tc_buf *out)
{
    out->failed |= !tc_doc_is_whole(document);
    for (const struct tc_doc *node = document->_root._children.first; node && !out->failed; node = node->_next)
        if (node->_kind == TC_DOC_SUITE)
            write_suite(node, out);
    tc_buf_add(out, END);
}

void tc_doc_junit(const struct tc_document *document, struct tc_buf *out)
{
    struct sums sums = {0};
    for (const struct tc_doc *node = document->_root._children.first; node; node = node->_next)
        if (node->_kind == TC_DOC_SUITE)
            count_cases(node, &sums);
    tc_buf_add(out, BEGIN);
    write_sums(&sums, out);
    tc_buf_add(out, BEGIN_END);
    write_suites(document, out);
}

/* Blanks the sums of the whole file, so that readers add up those of the suites, and moves to where the suites end. */
static bool prepare_append(FILE *file)
{
    const long sums_at = (long)strlen(BEGIN);
    char line[512];
    if (fseek(file, sums_at, SEEK_SET) != 0 || !fgets(line, sizeof line, file))
        return false;
    const int len = (int)strlen(line) - (int)strlen(BEGIN_END);
    if (fseek(file, sums_at, SEEK_SET) != 0 || fprintf(file, "%*s", len, "") != len)
        return false;
    return fseek(file, -(long)strlen(END), SEEK_END) == 0;
}

static bool write_file(const char *path, const char *text, bool append)
{
    FILE *file = fopen(path, append ? "r+e" : "we");
    if (!file)
        return false;
    const bool is_written = (!append || prepare_append(file)) && fputs(text, file) >= 0;
    return fclose(file) == 0 && is_written;
}

int tc_doc_junit_file(const struct tc_document *document, const char *path, bool append, struct tc_error *err)
{
    TC_AUTO(tc_buf) text = {0};
    struct stat file;
    int status = 0;
    append = append && stat(path, &file) == 0 && S_ISREG(file.st_mode) && file.st_size > 0;
    if (append)
        write_suites(document, &text);
    else
        tc_doc_junit(document, &text);
    errno = 0;
    if (text.failed)
        status = tc_error_set(err, TC_EMEMORY, "cannot write %s: no memory", path);
    else if (!write_file(path, tc_buf_get(&text), append))
        status = tc_error_set(err, TC_EIO, "cannot write %s: %s", path, errno ? strerror(errno) : "it was cut short");
    return status;
}
