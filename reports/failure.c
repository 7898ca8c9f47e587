#include "failure.h"

#include "replica_names.h"

#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define RECORD_MAGIC UINT64_C(0x00ff6c6961666374) /* no text begins with these bytes */

struct failure_record {
    uint64_t magic;
    char text[TC_ERROR_TEXT_MAX];
};

/* Fails at once for a terminal, a pipe, or a file that is open for writing only. */
static bool read_record(int fd, struct failure_record *record)
{
    return pread(fd, record, sizeof *record, 0) == (ssize_t)sizeof *record && record->magic == RECORD_MAGIC;
}

static char latest[TC_ERROR_TEXT_MAX];

void tc_failure_take(char text[static TC_ERROR_TEXT_MAX])
{
    struct failure_record record;
    const bool is_recorded = read_record(STDERR_FILENO, &record); /* also by a fork, such as that of virtual time */
    snprintf(text, TC_ERROR_TEXT_MAX, "%.*s", TC_ERROR_TEXT_MAX - 1, is_recorded ? record.text : latest);
    record.text[0] = latest[0] = '\0';
    if (is_recorded)
        (void)!pwrite(STDERR_FILENO, &record, sizeof record, 0);
}

void tc_failure_read_output(int fd, struct tc_buf *out)
{
    char bytes[4096];
    off_t at = sizeof(struct failure_record);
    for (ssize_t len; (len = pread(fd, bytes, sizeof bytes, at)) > 0; at += len)
        tc_buf_format(out, "%.*s", (int)len, bytes);
}

void tc_failure_print(const char *text)
{
    struct failure_record record;
    snprintf(latest, sizeof latest, "%s", text);
    tc_names_print(stderr, "turncoat: %s\n", text);
    if (!read_record(STDERR_FILENO, &record))
        return;
    snprintf(record.text, sizeof record.text, "%s", text);
    if (pwrite(STDERR_FILENO, &record, sizeof record, 0) < 0)
        return; /* the reader still has the last line */
}

int tc_failure_open(void)
{
    const struct failure_record record = {.magic = RECORD_MAGIC};
    const int fd = memfd_create("turncoat-run", MFD_CLOEXEC);
    if (fd >= 0 && write(fd, &record, sizeof record) != (ssize_t)sizeof record) {
        close(fd);
        return -1;
    }
    return fd;
}

void tc_failure_read(int fd, char text[static TC_ERROR_TEXT_MAX])
{
    struct failure_record record;
    snprintf(text, TC_ERROR_TEXT_MAX, "%.*s", TC_ERROR_TEXT_MAX - 1, read_record(fd, &record) ? record.text : "");
}

void tc_failure_read_last_line(int fd, char text[static TC_ERROR_TEXT_MAX])
{
    char end[TC_ERROR_TEXT_MAX];
    off_t from = lseek(fd, 0, SEEK_END) - (off_t)(sizeof end - 1);
    if (from < (off_t)sizeof(struct failure_record))
        from = sizeof(struct failure_record);
    ssize_t len = pread(fd, end, sizeof end - 1, from);
    while (len > 0 && (end[len - 1] == '\n' || end[len - 1] == ' '))
        len--;
    end[len > 0 ? len : 0] = '\0';
    const char *line_end = strrchr(end, '\n');
    snprintf(text, TC_ERROR_TEXT_MAX, "%s", line_end ? line_end + 1 : end);
}
