/* Reads an interchange file. The outer object and the list "data" are scanned here, and Jansson gets one value at a
 * time, since its tree of a whole file would take ten times the file's size.
 *
 * A byte-order mark, CRLF, capital hexadecimal digits, unknown members and numbers without quotes are accepted. A
 * file is refused, with the place of the mistake, if it is malformed, too large, of another version, or of another
 * chain than the first file.
 *
 * Without --cluster, `turncoat check` takes a file for an interchange file if its name ends in .json or .json.gz, if
 * it begins with "{", or if it is a pipe. A directory is searched recursively for these endings, except for hidden
 * files and links to directories. */
#include "interchange.h"
#include "proxy/base/array.h"
#include "proxy/base/characters.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#define SHOWN_MAX 40 /* characters of a wrong value in a message */

struct reader {
    struct tc_interchange *history;
    const char *path;
    const char *text, *at, *end;
    struct tc_error *err;
};

/* ---- values ---- */

static int refuse_value(struct reader *r, const char *name, const char *expected, const json_t *found)
{
    char *text = found ? json_dumps(found, JSON_ENCODE_ANY | JSON_ENSURE_ASCII | JSON_COMPACT) : NULL;
    tc_error_set(r->err, TC_EUSAGE, "%s%sexpected %s, found %.*s%s", name, *name ? ": " : "", expected, SHOWN_MAX,
                 text ? text : "nothing", text && strlen(text) > SHOWN_MAX ? "…" : "");
    free(text);
    return TC_EUSAGE;
}

/* The format has numbers in quotes; some programs write them without. */
static int read_number(struct reader *r, const json_t *object, const char *name, uint64_t *number)
{
    const json_t *value = json_object_get(object, name);
    const char *digits = json_string_value(value);
    if (json_is_integer(value) && json_integer_value(value) >= 0) {
        *number = (uint64_t)json_integer_value(value);
        return 0;
    }
    if (digits && *digits && !digits[strspn(digits, "0123456789")]) {
        errno = 0;
        *number = strtoull(digits, NULL, 10);
        if (errno == 0)
            return 0;
    }
    return refuse_value(r, name, "a decimal number from 0 to 2^64-1, such as \"12\"", value);
}

static int read_bytes(struct reader *r, const json_t *object, const char *name, uint8_t *bytes, size_t size)
{
    const json_t *value = json_object_get(object, name);
    const char *digits = json_is_string(value) ? json_string_value(value) : "";
    char expected[48];
    digits += strncmp(digits, "0x", 2) == 0 ? 2 : 0;
    if (strlen(digits) != 2 * size || !tc_hex_read(digits, bytes, size)) {
        snprintf(expected, sizeof expected, "0x and %zu hexadecimal digits", 2 * size);
        return refuse_value(r, name, expected, value);
    }
    return 0;
}

static int read_record(struct reader *r, const json_t *value, struct tc_interchange_record *record)
{
    if (!json_is_object(value))
        return refuse_value(r, "", "an object", value);
    const json_t *root = json_object_get(value, "signing_root");
    int rc = record->is_block ? 0 : read_number(r, value, "source_epoch", &record->source);
    if (rc == 0)
        rc = read_number(r, value, record->is_block ? "slot" : "target_epoch", &record->target);
    record->has_root = root && !json_is_null(root);
    return rc != 0 || !record->has_root ? rc : read_bytes(r, value, "signing_root", record->root, sizeof record->root);
}

static int read_records(struct reader *r, const json_t *entry, bool is_block)
{
    struct tc_interchange *h = r->history;
    const char *name = is_block ? "signed_blocks" : "signed_attestations";
    const json_t *list = json_object_get(entry, name);
    if (!json_is_array(list))
        return refuse_value(r, name, "a list", list);
    if (json_array_size(list) > TC_INTERCHANGE_RECORDS_MAX - h->record_count)
        return tc_error_set(r->err, TC_EUSAGE, "the files have more than %zu records; check fewer keys at a time",
                            TC_INTERCHANGE_RECORDS_MAX);
    for (uint32_t i = 0; i < json_array_size(list); i++) {
        struct tc_interchange_record record = {.entry = (uint32_t)h->entry_count - 1, .place = i, .is_block = is_block};
        if (read_record(r, json_array_get(list, i), &record) != 0)
            return tc_error_wrap(r->err, "%s[%u]", name, i);
        if (!TC_RESERVE(h->records, h->_record_room, h->record_count + 1))
            return tc_error_set(r->err, TC_EMEMORY, "out of memory");
        h->records[h->record_count++] = record;
    }
    return 0;
}

static int read_entry(struct reader *r, const json_t *value, uint32_t place)
{
    struct tc_interchange *h = r->history;
    struct tc_interchange_entry entry = {.path = r->path, .place = place};
    if (!json_is_object(value))
        return refuse_value(r, "", "an object", value);
    if (read_bytes(r, value, "pubkey", entry.key, sizeof entry.key) != 0)
        return TC_EUSAGE;
    if (h->entry_count == TC_INTERCHANGE_RECORDS_MAX)
        return tc_error_set(r->err, TC_EUSAGE, "the files have more than %zu entries; check fewer keys at a time",
                            TC_INTERCHANGE_RECORDS_MAX);
    if (!TC_RESERVE(h->entries, h->_entry_room, h->entry_count + 1))
        return tc_error_set(r->err, TC_EMEMORY, "out of memory");
    h->entries[h->entry_count++] = entry;
    const int rc = read_records(r, value, true);
    return rc != 0 ? rc : read_records(r, value, false);
}

static int read_metadata(struct reader *r, const json_t *value)
{
    static const char version_name[] = "interchange_format_version";
    struct tc_interchange *h = r->history;
    uint8_t chain[sizeof h->_chain];
    uint64_t version = 0;
    if (read_number(r, value, version_name, &version) != 0 || version != 5)
        return refuse_value(r, version_name, "\"5\"", json_object_get(value, version_name));
    if (read_bytes(r, value, "genesis_validators_root", chain, sizeof chain) != 0)
        return TC_EUSAGE;
    if (h->_first_path && memcmp(chain, h->_chain, sizeof chain) != 0)
        return tc_error_set(r->err, TC_EUSAGE,
                            "genesis_validators_root is not that of %s; check the files of each chain by themselves",
                            h->_first_path);
    memcpy(h->_chain, chain, sizeof chain);
    h->_first_path = h->_first_path ? h->_first_path : r->path;
    return 0;
}

/* ---- the outer structure ---- */

static int refuse_text(const struct reader *r, const char *why)
{
    size_t line = 1;
    const char *start = r->text;
    for (const char *at = r->text; at < r->at; at++)
        if (*at == '\n') {
            line++;
            start = at + 1;
        }
    return tc_error_set(r->err, TC_EUSAGE, "line %zu, column %zu: %s%s", line, (size_t)(r->at - start) + 1, why,
                        r->at == r->end ? "; the file ends there" : "");
}

static void skip_spaces(struct reader *r)
{
    while (r->at < r->end && (*r->at == ' ' || *r->at == '\t' || *r->at == '\r' || *r->at == '\n'))
        r->at++;
}

/* Whether this character comes next; it is then consumed. */
static bool take(struct reader *r, char character)
{
    skip_spaces(r);
    const bool is_next = r->at < r->end && *r->at == character;
    r->at += is_next;
    return is_next;
}

/* The next value, which the caller releases; NULL after an error. */
static json_t *parse_value(struct reader *r)
{
    const size_t left = (size_t)(r->end - r->at),
                 len = left < TC_INTERCHANGE_ENTRY_MAX ? left : TC_INTERCHANGE_ENTRY_MAX;
    json_error_t error;
    json_t *value = json_loadb(r->at, len, JSON_DECODE_ANY | JSON_DISABLE_EOF_CHECK | JSON_REJECT_DUPLICATES, &error);
    const size_t used = error.position > 0 ? (size_t)error.position : 0;
    r->at += used;
    if (!value)
        refuse_text(r, used == TC_INTERCHANGE_ENTRY_MAX
                           ? "a value has more than 64 MiB; divide the history of this key among several entries"
                           : error.text);
    return value;
}

static int scan_data(struct reader *r)
{
    uint32_t place = 0;
    if (!take(r, '['))
        return refuse_text(r, "expected a list as \"data\"");
    if (take(r, ']'))
        return 0;
    do {
        json_auto_t *value = parse_value(r);
        const int rc = value ? read_entry(r, value, place) : TC_EUSAGE;
        if (rc != 0)
            return tc_error_wrap(r->err, "data[%u]", place);
        place++;
    } while (take(r, ','));
    return take(r, ']') ? 0 : refuse_text(r, "expected ',' or ']'");
}

enum member { METADATA = 1, DATA = 2 };

/* Adds the member to the set `seen`, if it is one that matters. */
static int scan_member(struct reader *r, unsigned *seen)
{
    json_t *value = parse_value(r);
    if (!value)
        return TC_EUSAGE;
    const char *name = json_string_value(value);
    const bool is_named = name && take(r, ':');
    const unsigned member = !name ? 0 : strcmp(name, "data") == 0 ? DATA : strcmp(name, "metadata") == 0 ? METADATA : 0;
    json_decref(value);
    if (!is_named || (*seen & member))
        return refuse_text(r, is_named ? "the file has this member twice" : "expected a name in quotes and ':'");
    *seen |= member;
    if (member == DATA)
        return scan_data(r);
    value = parse_value(r);
    int rc = value ? 0 : TC_EUSAGE;
    if (rc == 0 && member == METADATA && read_metadata(r, value) != 0)
        rc = tc_error_wrap(r->err, "metadata");
    json_decref(value);
    return rc;
}

static bool starts_with(const struct reader *r, const char *bytes)
{
    return (size_t)(r->end - r->at) >= strlen(bytes) && memcmp(r->at, bytes, strlen(bytes)) == 0;
}

static int scan_file(struct reader *r)
{
    unsigned seen = 0;
    if (starts_with(r, "\xff\xfe") || starts_with(r, "\xfe\xff"))
        return tc_error_set(r->err, TC_EUSAGE, "expected UTF-8, found UTF-16; convert it: iconv -f UTF-16 -t UTF-8");
    if (starts_with(r, "\xef\xbb\xbf"))
        r->text = r->at += 3;
    if (!take(r, '{'))
        return refuse_text(r, "expected '{', with which an interchange file of EIP-3076 begins");
    if (!take(r, '}')) {
        do {
            const int rc = scan_member(r, &seen);
            if (rc != 0)
                return rc;
        } while (take(r, ','));
        if (!take(r, '}'))
            return refuse_text(r, "expected ',' or '}'");
    }
    if (seen != (METADATA | DATA))
        return tc_error_set(r->err, TC_EUSAGE, "expected an interchange file of EIP-3076, found no member \"%s\"",
                            seen & METADATA ? "data" : "metadata");
    skip_spaces(r);
    return r->at == r->end ? 0 : refuse_text(r, "expected the end of the file; name several files one by one");
}

static int check_end(gzFile file, struct tc_error *err)
{
    int code;
    gzerror(file, &code);
    if (code == Z_OK)
        return 0;
    return tc_error_set(err, TC_EUSAGE, "%s",
                        code == Z_ERRNO ? strerror(errno) : "its gzip data is damaged or cut off");
}

/* The caller frees *text, also after an error. */
static int read_stream(gzFile file, char **text, size_t *len, struct tc_error *err)
{
    size_t room = 0;
    while (*len < TC_INTERCHANGE_FILE_MAX) {
        if (!TC_RESERVE(*text, room, *len + 4096))
            return tc_error_set(err, TC_EMEMORY, "out of memory");
        *len += gzfread(*text + *len, 1, room - *len, file);
        if (*len < room)
            return check_end(file, err);
    }
    return tc_error_set(err, TC_EUSAGE, "expected less than 1 GiB; export fewer keys into each file");
}

int tc_interchange_read(struct tc_interchange *history, const char *path, struct tc_error *err)
{
    char *text = NULL;
    size_t len = 0;
    gzFile file = gzopen(path, "rbe"); /* it reads plain files, too */
    if (!file)
        return tc_error_set(err, TC_EUSAGE, "%s: %s", path, strerror(errno));
    int rc = read_stream(file, &text, &len, err);
    (void)gzclose(file);
    if (rc == 0)
        rc = scan_file(&(struct reader){
            .history = history, .path = path, .text = text, .at = text, .end = text + len, .err = err});
    free(text);
    history->file_count++;
    return rc == 0 ? 0 : tc_error_wrap(err, "%s", path);
}

void tc_interchange_free(struct tc_interchange *history)
{
    free(history->entries);
    free(history->records);
    *history = (struct tc_interchange){0};
}
