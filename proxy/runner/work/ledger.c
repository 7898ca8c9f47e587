#include "ledger.h"

#include "plain.h"
#include "proxy/base/files/files.h"
#include "proxy/base/formats.h"
#include "proxy/base/words.h"
#include "reports/buf.h"
#include "reports/json.h"
#include "reports/json_lines.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define BUSY_TRIES    100
#define BUSY_PAUSE_US 100000

/* Sources trust their spec, so a plan must be as it was written. The sum is that of the plan as it is read. */
static json_t *sum_plan(const json_t *head)
{
    json_error_t why;
    char *written = tc_plain_write(json_object_get(head, "plan"));
    json_auto_t *plan =
        written ? tc_json_parse((struct tc_slice){(const uint8_t *)written, strlen(written)}, &why) : NULL;
    free(written);
    return json_sprintf("%016" PRIx64, tc_plain_hash(plan));
}

/* ---- reading ---- */

/* What follows the directory `top` in the path; NULL if the path lies elsewhere. */
static const char *find_below(const char *path, const char *top)
{
    return *top ? tc_find_below(path, top) : NULL;
}

/* A command's directory is OUT/FOLDER/TIME-SEED, and those of its cases lie beside it in OUT. */
static void move_entry(json_t *entry, const json_t *head, const char *dir)
{
    const char *old_dir = tc_json_string(head, "dir"), *path = tc_json_string(entry, "dir");
    const char *in_dir = find_below(path, old_dir), *in_out = find_below(path, tc_json_string(head, "out"));
    if (strcmp(old_dir, dir) == 0 || (!in_dir && !in_out))
        return;
    const char *folder_end = strrchr(dir, '/');
    const char *out_end = folder_end ? memrchr(dir, '/', (size_t)(folder_end - dir)) : NULL;
    TC_AUTO(tc_buf) moved = {0};
    if (in_dir)
        tc_buf_format(&moved, "%s%s", dir, in_dir);
    else if (out_end)
        tc_buf_format(&moved, "%.*s%s", (int)(out_end - dir), dir, in_out);
    else
        tc_buf_format(&moved, "%s/../..%s", dir, in_out);
    tc_json_set(entry, "dir", json_string_nocheck(tc_buf_get(&moved)));
}

static void keep_entry(struct tc_test_ledger *ledger, json_t *entry)
{
    const char *key = tc_json_string(entry, "key");
    if (!tc_json_is(json_object_get(ledger->entries, key), "state", "done"))
        json_object_set(ledger->entries, key, entry);
}

static int read_lines(struct tc_test_ledger *ledger, struct tc_json_lines *lines, const char *dir, json_t **head,
                      struct tc_error *err)
{
    for (;;) {
        json_auto_t *line = NULL;
        const int status = tc_json_lines_next(lines, &line, err);
        if (status == 0 || status == TC_EIO)
            return status;
        if (lines->bytes > TC_TESTS_BYTES_MAX)
            return tc_error_set(err, TC_ELIMIT, "%s/" TC_TESTS_FILE ": expected at most %zu bytes", dir,
                                TC_TESTS_BYTES_MAX);
        tc_plain_restore(line);
        if (json_is_object(json_object_get(line, "plan"))) {
            json_decref(*head);
            *head = json_incref(line);
        } else if (*head && tc_json_has(line, "key")) {
            move_entry(line, *head, dir);
            keep_entry(ledger, line);
        } else if (*head && tc_json_true(line, "has_ended")) {
            json_object_update(*head, line);
        }
    }
}

int tc_test_ledger_read(struct tc_test_ledger *ledger, const char *dir, struct tc_error *err)
{
    char path[PATH_MAX];
    struct tc_json_lines lines;
    json_auto_t *head = NULL;
    if (!ledger->heads) {
        ledger->heads = json_array();
        ledger->entries = json_object();
    }
    (void)snprintf(path, sizeof path, "%s/" TC_TESTS_FILE, dir);
    int status = tc_json_lines_open(&lines, path, err);
    if (status < 0)
        return status;
    status = read_lines(ledger, &lines, dir, &head, err);
    tc_json_lines_close(&lines);
    if (status < 0)
        return status;
    if (!head)
        return tc_error_set(err, TC_EMALFORMED, "%s: expected a line with the plan, found none", path);
    *err = (struct tc_error){0};
    tc_json_set(head, "dir", json_string_nocheck(dir));
    json_array_append(ledger->heads, head);
    json_auto_t *sum = sum_plan(head);
    status = tc_format_check(TC_FORMAT_TESTS, tc_json_integer(head, "format"), path, err);
    if (status == 0 && !json_equal(sum, json_object_get(head, "plan_sum")))
        return tc_error_set(err, TC_EMALFORMED, "%s: its plan has been changed; run the command anew", path);
    return status;
}

json_t *tc_test_ledger_read_head(const char *dir)
{
    char path[PATH_MAX];
    struct tc_json_lines lines;
    struct tc_error ignored = {0};
    json_t *head = NULL;
    (void)snprintf(path, sizeof path, "%s/" TC_TESTS_FILE, dir);
    if (tc_json_lines_open(&lines, path, &ignored) < 0)
        return NULL;
    (void)tc_json_lines_next(&lines, &head, &ignored);
    tc_json_lines_close(&lines);
    return head;
}

/* The workers of a command share its lock. If it was killed, they soon end. */
bool tc_test_ledger_is_busy(const char *dir)
{
    char path[PATH_MAX];
    int tries = BUSY_TRIES;
    (void)snprintf(path, sizeof path, "%s/" TC_TESTS_FILE, dir);
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    while (fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) < 0 && errno == EWOULDBLOCK && --tries > 0)
        (void)usleep(BUSY_PAUSE_US);
    tc_files_close(fd);
    return tries == 0;
}

/* ---- writing ---- */

static void write_text(struct tc_test_ledger *ledger, const char *text)
{
    size_t len = text ? strlen(text) : 0;
    if (!ledger->_errno)
        ledger->_errno = text ? tc_files_write_all(ledger->_fd, &text, &len) : ENOMEM;
}

void tc_test_ledger_add(struct tc_test_ledger *ledger, const json_t *entry)
{
    if (ledger->_fd <= 0)
        return;
    char *text = tc_plain_write(entry);
    write_text(ledger, text);
    write_text(ledger, "\n");
    free(text);
}

int tc_test_ledger_begin(struct tc_test_ledger *ledger, const char *dir, json_t *head, struct tc_error *err)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/" TC_TESTS_FILE, dir);
    ledger->_fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0666);
    if (ledger->_fd < 0)
        return tc_files_fail(path, errno, err);
    (void)flock(ledger->_fd, LOCK_EX | LOCK_NB); /* for tc_test_ledger_is_busy */
    if (lseek(ledger->_fd, 0, SEEK_END) > 0)     /* a killed command may have left half a line */
        write_text(ledger, "\n");
    tc_json_set(head, "format", json_integer(tc_format_number(TC_FORMAT_TESTS)));
    tc_json_set(head, "dir", json_string_nocheck(dir));
    tc_json_set(head, "plan_sum", sum_plan(head));
    tc_test_ledger_add(ledger, head);
    return ledger->_errno ? tc_files_fail(path, ledger->_errno, err) : 0;
}

void tc_test_ledger_end(struct tc_test_ledger *ledger, int exit_code)
{
    json_auto_t *line = json_pack("{s:b, s:i}", "has_ended", 1, "exit", exit_code);
    tc_test_ledger_add(ledger, line);
}

int tc_test_ledger_close(struct tc_test_ledger *ledger, struct tc_error *err)
{
    if (ledger->_fd > 0)
        close(ledger->_fd);
    json_decref(ledger->heads);
    json_decref(ledger->entries);
    const int reason = ledger->_errno;
    *ledger = (struct tc_test_ledger){0};
    return reason ? tc_files_fail(TC_TESTS_FILE, reason, err) : 0;
}
