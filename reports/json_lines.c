#include "json_lines.h"

#include "proxy/base/clean.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

int tc_json_lines_open(struct tc_json_lines *lines, const char *path, struct tc_error *err)
{
    *lines = (struct tc_json_lines){._path = path, ._file = fopen(path, "re")};
    return lines->_file ? 0
                        : tc_error_set(err, errno == ENOENT ? TC_ENOT_FOUND : TC_EIO, "%s: %s", path, strerror(errno));
}

void tc_json_lines_close(struct tc_json_lines *lines)
{
    if (lines->_file)
        fclose(lines->_file);
    free(lines->_text);
    *lines = (struct tc_json_lines){0};
}

void tc_json_lines_rewind(struct tc_json_lines *lines)
{
    rewind(lines->_file);
    lines->line = lines->bytes = 0;
}

int tc_json_lines_next(struct tc_json_lines *lines, json_t **out, struct tc_error *err)
{
    json_error_t why;
    struct tc_slice text = {0};
    ssize_t len = 0;
    *out = NULL;
    while (text.len == 0) {
        len = getline(&lines->_text, &lines->_size, lines->_file);
        if (len <= 0)
            return ferror(lines->_file) ? tc_error_set(err, TC_EIO, "%s: %s", lines->_path, strerror(errno)) : 0;
        lines->line++;
        lines->bytes += (size_t)len;
        text = (struct tc_slice){(const uint8_t *)lines->_text, (size_t)len};
        const int status = tc_clean(lines->_path, &text, err);
        if (status < 0)
            return status;
    }
    json_t *value = tc_json_parse(text, &why);
    if (json_is_object(value)) {
        *out = value;
        return 1;
    }
    lines->cut = !value && lines->_text[len - 1] != '\n';
    tc_error_set(err, TC_EMALFORMED, "%s:%llu: expected a JSON object in each line: %s", lines->_path,
                 (unsigned long long)lines->line, value ? "found something else" : why.text);
    json_decref(value);
    return TC_EMALFORMED;
}
