/* Chooses lines of the replicas' logs for the page. logs/times.tsv tells when each piece of a log was read; a piece is
 * what came within a millisecond, and begins with a line. */
#include "proxy/base/files/files.h"
#include "timeline.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PIECES_MAX   (1u << 20) /* of all logs; beyond that only every second, fourth … is read from the index */
#define PIECE_MAX    4096u      /* bytes of a piece that are shown */
#define LINE_MAX_LEN 400u       /* bytes of a line that are shown */
#define EVENTS_MAX   64u        /* around which lines are taken */
#define SPREAD       32u        /* further moments, at equal distances */
#define FOCUS_PACE   8u         /* pieces around the focus for each one around another moment */

struct piece {
    uint64_t time_ns, offset, size;
    uint16_t node;
    bool is_chosen;
};

struct index {
    struct piece *pieces; /* by node, then by offset */
    size_t count;
};

static int compare_pieces(const void *a, const void *b)
{
    const struct piece *x = a, *y = b;
    if (x->node != y->node)
        return x->node < y->node ? -1 : 1;
    return x->offset < y->offset ? -1 : x->offset > y->offset;
}

/* Opens a regular file, and tells its size; -1 for anything else, such as a pipe that would block. */
static int open_regular(const char *path, uint64_t *size)
{
    struct stat status;
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd >= 0 && fstat(fd, &status) == 0 && S_ISREG(status.st_mode)) {
        *size = (uint64_t)status.st_size;
        return fd;
    }
    tc_files_close(fd);
    return -1;
}

/* Lines that are not three numbers are skipped. */
static struct index read_index(const char *dir)
{
    enum { LINE_MIN = 6, LINE_USUAL = 16 };
    char path[TC_SUBPATH_MAX], line[96];
    uint64_t size = 0, seen[TC_REPLICAS_MAX] = {0};
    snprintf(path, sizeof path, "%s/logs/times.tsv", dir);
    const int fd = open_regular(path, &size);
    FILE *file = fd >= 0 ? fdopen(fd, "r") : NULL;
    const size_t capacity = size / LINE_MIN < PIECES_MAX ? size / LINE_MIN + 1 : PIECES_MAX;
    const uint64_t stride = size / LINE_USUAL / PIECES_MAX + 1;
    struct index index = {file ? malloc(capacity * sizeof *index.pieces) : NULL, 0};
    while (index.pieces && index.count < capacity && fgets(line, sizeof line, file)) {
        char *node_text, *offset_text, *end;
        const uint64_t time_ns = strtoull(line, &node_text, 10), node = strtoull(node_text, &offset_text, 10);
        const uint64_t offset = strtoull(offset_text, &end, 10);
        if (end > offset_text && node < TC_REPLICAS_MAX && time_ns <= INT64_MAX && seen[node]++ % stride == 0)
            index.pieces[index.count++] = (struct piece){.time_ns = time_ns, .offset = offset, .node = (uint16_t)node};
    }
    if (file)
        fclose(file);
    else
        tc_files_close(fd);
    if (index.count > 0)
        qsort(index.pieces, index.count, sizeof *index.pieces, compare_pieces);
    return index;
}

/* How many pieces are not later than this time. */
static size_t count_until(const struct piece *pieces, size_t count, uint64_t time_ns)
{
    size_t low = 0;
    while (low < count) {
        const size_t middle = (low + count) / 2;
        if (pieces[middle].time_ns <= time_ns)
            low = middle + 1;
        else
            count = middle;
    }
    return low;
}

/* Takes pieces in widening circles around the focus, the end, the events and further moments. */
static void choose_pieces(const struct tc_sequence *s, struct piece *pieces, size_t count, size_t bytes_max)
{
    size_t centres[2 + EVENTS_MAX + SPREAD], centre_count = 0, bytes = 0;
    centres[centre_count++] = count_until(pieces, count, s->focus_ns);
    centres[centre_count++] = count;
    for (uint32_t i = 0; i < s->events.count; i += s->events.count / EVENTS_MAX + 1)
        if (s->events.items[i].kind != TC_EVENT_GAP)
            centres[centre_count++] = count_until(pieces, count, s->events.items[i].begin_ns);
    for (uint32_t i = 0; i < SPREAD; i++)
        centres[centre_count++] = count_until(pieces, count, s->events.end_ns / SPREAD * i);
    for (size_t step = 0; step <= 2 * count / FOCUS_PACE + 2 && bytes < bytes_max; step++)
        for (size_t i = 0; i < centre_count; i++) {
            const size_t pace = i == 0 ? FOCUS_PACE : 1;
            for (size_t k = step * pace; k < (step + 1) * pace && bytes < bytes_max; k++) {
                const size_t at = k % 2 ? centres[i] + k / 2 : centres[i] - 1 - k / 2; /* may wrap: then too large */
                if (at >= count || pieces[at].is_chosen)
                    continue;
                pieces[at].is_chosen = true;
                bytes += 1 + (pieces[at].size < PIECE_MAX ? pieces[at].size : PIECE_MAX);
            }
        }
}

/* Without the sequences that colour a terminal, and without what could hide or reorder text. */
static void add_line(const char *line, size_t len, uint64_t time_ns, bool is_timed, struct tc_buf *out)
{
    char plain[LINE_MAX_LEN];
    TC_AUTO(tc_buf) text = {0};
    size_t kept = 0, at = 0;
    for (; at < len && kept < sizeof plain; at++) {
        size_t end = at + 2;
        while (line[at] == '\033' && end < len && line[at + 1] == '[' && line[end] >= '0' && line[end] <= ';')
            end++;
        if (line[at] == '\033' && end < len && line[at + 1] == '[' && line[end] == 'm')
            at = end;
        else
            plain[kept++] = line[at];
    }
    tc_buf_escape_bytes(&text, TC_ESCAPE_TERMINAL, plain, kept);
    tc_buf_format(out, "%llu\t<li>", (unsigned long long)time_ns);
    if (is_timed)
        tc_buf_format(out, "<time>%.3f</time> ", (double)time_ns / 1e9);
    tc_buf_escape(out, TC_ESCAPE_MARKUP, tc_buf_get(&text));
    tc_buf_add(out, at < len ? " <em>[cut]</em></li>\n" : "</li>\n");
}

static void add_omission(uint64_t bytes, uint64_t time_ns, struct tc_buf *out)
{
    if (bytes == 0)
        return;
    tc_buf_format(out, "%llu\t<li><em>[", (unsigned long long)time_ns);
    tc_buf_count(out, bytes);
    tc_buf_add(out, " bytes are only in the file]</em></li>\n");
}

/* Adds the lines of at most PIECE_MAX bytes, and returns the offset behind the last. A piece without a time may begin
 * inside a line, which is skipped. */
static uint64_t add_piece(int fd, const struct piece *piece, bool is_timed, struct tc_buf *out)
{
    char text[PIECE_MAX];
    const ssize_t got = pread(fd, text, piece->size < PIECE_MAX ? piece->size : PIECE_MAX, (off_t)piece->offset);
    const size_t len = got > 0 ? (size_t)got : 0;
    size_t at = 0;
    for (const char *end; at < len; at = end ? (size_t)(end - text) + 1 : len) {
        end = memchr(text + at, '\n', len - at);
        if (!end && at > 0 && len < piece->size)
            break;
        if (is_timed || at > 0 || piece->offset == 0 || !end)
            add_line(text + at, (end ? (size_t)(end - text) : len) - at, piece->time_ns, is_timed, out);
    }
    return piece->offset + at;
}

static void read_log(int fd, uint64_t size, const struct tc_sequence *s, struct index own, size_t bytes_max,
                     struct tc_buf *out)
{
    uint64_t shown = 0, time_ns = 0;
    while (own.count > 0 && own.pieces[own.count - 1].offset >= size)
        own.count--;
    if (own.count == 0) { /* an older version kept no times */
        const uint64_t tail = size < PIECE_MAX ? size : PIECE_MAX;
        add_omission(size - tail, 0, out);
        add_piece(fd, &(struct piece){.offset = size - tail, .size = tail}, false, out);
        return;
    }
    for (size_t i = 0; i < own.count; i++)
        own.pieces[i].size = (i + 1 < own.count ? own.pieces[i + 1].offset : size) - own.pieces[i].offset;
    choose_pieces(s, own.pieces, own.count, bytes_max);
    for (size_t i = 0; i < own.count; i++) {
        if (!own.pieces[i].is_chosen)
            continue;
        add_omission(own.pieces[i].offset - shown, time_ns, out);
        shown = add_piece(fd, &own.pieces[i], true, out);
        time_ns = own.pieces[i].time_ns;
    }
    add_omission(size - shown, time_ns, out);
}

void tc_timeline_read_logs(const char *dir, const struct tc_sequence *s, size_t bytes_max,
                           struct tc_timeline_log logs[static TC_REPLICAS_MAX])
{
    const struct index index = read_index(dir);
    size_t next = 0;
    memset(logs, 0, TC_REPLICAS_MAX * sizeof *logs);
    for (uint32_t node = 0; node < s->events.replica_count; node++) {
        char path[TC_SUBPATH_MAX];
        uint64_t size = 0;
        struct index own = {index.pieces ? index.pieces + next : NULL, 0};
        for (; index.pieces && next < index.count && index.pieces[next].node == node; next++)
            own.count++;
        snprintf(path, sizeof path, "%s/logs/node-%u.log", dir, node);
        const int fd = open_regular(path, &size);
        logs[node].exists = fd >= 0;
        if (fd < 0)
            continue;
        read_log(fd, size, s, own, bytes_max / s->events.replica_count, &logs[node].lines);
        close(fd);
    }
    free(index.pieces);
}
