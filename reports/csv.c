#include "csv.h"

#include "proxy/base/clean.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define FORMULA_STARTS "=+-@' "

void tc_csv_add_text(struct tc_buf *out, const char *text)
{
    TC_AUTO(tc_buf) line = {0};
    tc_buf_escape(&line, TC_ESCAPE_TERMINAL, text);
    const char *clean = tc_buf_get(&line);
    const bool is_formula = *clean && strchr(FORMULA_STARTS, *clean);
    const bool is_quoted = is_formula || strpbrk(clean, "\",;");
    tc_buf_add(out, is_formula ? "\"'" : is_quoted ? "\"" : "");
    for (size_t len; *clean; clean += len) {
        len = strcspn(clean, "\"");
        len += clean[len] == '"';
        tc_buf_bytes(out, clean, len);
        tc_buf_add(out, clean[len - 1] == '"' ? "\"" : "");
    }
    tc_buf_add(out, is_quoted ? "\"" : "");
    out->failed |= line.failed;
}

void tc_csv_add_number(struct tc_buf *out, double value)
{
    char text[32];
    if (!(fabs(value) <= 1e15))
        return;
    size_t len = (size_t)snprintf(text, sizeof text, "%.3f", value);
    while (text[len - 1] == '0')
        len--;
    tc_buf_bytes(out, text, len - (text[len - 1] == '.'));
}

/* The next byte; -1 at the end. */
static int peek(const struct tc_csv *csv)
{
    return csv->_rest.len ? csv->_rest.data[0] : -1;
}

/* Takes the next byte; each kind of line end comes as one '\n'. */
static int take(struct tc_csv *csv)
{
    const int c = peek(csv);
    const size_t len = c < 0 ? 0 : c == '\r' && csv->_rest.len > 1 && csv->_rest.data[1] == '\n' ? 2 : 1;
    if (len)
        csv->_rest = (struct tc_slice){csv->_rest.data + len, csv->_rest.len - len};
    csv->_lines += c == '\r' || c == '\n';
    return c == '\r' ? '\n' : c;
}

int tc_csv_open(struct tc_csv *csv, const char *name, struct tc_slice text, struct tc_error *err)
{
    const int status = tc_clean(name, &text, err);
    *csv = (struct tc_csv){.name = name, ._rest = text, ._separator = ','};
    bool is_quoted = false;
    for (size_t i = 0; status == 0 && i < text.len && i < TC_CSV_ROW_MAX; i++) {
        is_quoted ^= text.data[i] == '"';
        if (!is_quoted && (text.data[i] == ',' || text.data[i] == ';' || text.data[i] == '\t')) {
            csv->_separator = (char)text.data[i];
            break;
        }
    }
    for (int i = 0; text.len > 4 && memcmp(text.data, "sep=", 4) == 0 && i < 5; i++)
        take(csv);
    return status;
}

static int refuse(const struct tc_csv *csv, const char *why, struct tc_error *err)
{
    return tc_error_set(err, TC_EMALFORMED, "%s:%" PRIu64 ": %s", csv->name, csv->line, why);
}

/* Appends a field to the row, from *used on. 1: another follows; 0: the row ends. */
static int read_field(struct tc_csv *csv, size_t *used, struct tc_error *err)
{
    const size_t begin = *used;
    int c;
    while (peek(csv) == ' ')
        take(csv);
    bool is_quoted = peek(csv) == '"' && take(csv);
    while ((c = take(csv)) >= 0 && (is_quoted || (c != csv->_separator && c != '\n'))) {
        if (c == 0)
            return refuse(csv, "expected text, found a NUL byte; save the file as CSV in UTF-8", err);
        if (is_quoted && c == '"' && !(peek(csv) == '"' && take(csv)))
            is_quoted = false;
        else if (*used + TC_CSV_FIELDS_MAX < TC_CSV_ROW_MAX) /* room for the NUL of each field */
            csv->_row[(*used)++] = (char)c;
        else
            return refuse(csv, "the row is longer than 8,000 bytes, or a quote is not closed", err);
    }
    if (is_quoted)
        return refuse(csv, "a quote is not closed", err);
    while (*used > begin && csv->_row[*used - 1] == ' ')
        (*used)--;
    csv->_row[(*used)++] = 0;
    csv->fields[csv->count++] = csv->_row + begin;
    return c == csv->_separator;
}

int tc_csv_next(struct tc_csv *csv, struct tc_error *err)
{
    while (peek(csv) >= 0) {
        size_t used = 0;
        int more = 1;
        csv->line = csv->_lines + 1;
        for (csv->count = 0; more > 0;)
            more = csv->count < TC_CSV_FIELDS_MAX ? read_field(csv, &used, err)
                                                  : refuse(csv, "the row has more than 128 fields", err);
        if (more < 0)
            return more;
        if (used > csv->count)
            return 1;
    }
    csv->count = 0;
    return 0;
}

int tc_csv_find(const struct tc_csv *csv, const char *name)
{
    for (size_t i = 0; i < csv->count; i++)
        if (strcasecmp(csv->fields[i], name) == 0)
            return (int)i;
    return -1;
}

const char *tc_csv_text(const struct tc_csv *csv, int index)
{
    const char *text = index >= 0 && (size_t)index < csv->count ? csv->fields[index] : "";
    return text + (text[0] == '\'' && text[1] && strchr(FORMULA_STARTS, text[1]));
}

int tc_csv_number(const struct tc_csv *csv, int index, const char *column, double *value, struct tc_error *err)
{
    const char *field = tc_csv_text(csv, index);
    char text[48], *end;
    *value = strcasecmp(field, "true") == 0 ? 1 : strcasecmp(field, "false") == 0 ? 0 : NAN;
    if (!isnan(*value) || !*field || strcasecmp(field, "na") == 0 || strcasecmp(field, "nan") == 0)
        return 0;
    const bool fits = (size_t)snprintf(text, sizeof text, "%s", field) < sizeof text;
    if ((end = strchr(text, ',')))
        *end = '.';
    *value = strtod(text, &end);
    if (fits && !*end && fabs(*value) <= 1e15)
        return 0;
    TC_AUTO(tc_buf) shown = {0};
    tc_buf_escape(&shown, TC_ESCAPE_TERMINAL, text);
    tc_error_set(err, TC_EMALFORMED, "%s:%" PRIu64 ": %s: expected a number, found '%s'", csv->name, csv->line, column,
                 tc_buf_get(&shown));
    return TC_EMALFORMED;
}
