#include "screen.h"

#include "buf.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

struct stream {
    int fd;
    bool painted; /* the text is turncoat's own and may contain control characters */
    bool gone;    /* the reader has closed the stream */
    char rest[4]; /* the first bytes of a character that the next write completes */
    size_t rest_len;
    char line[2]; /* the first two bytes of the present line, apart from blanks; 0: not yet written */
    char last[2]; /* the two bytes before the next one */
};

static struct stream out = {.fd = STDOUT_FILENO}, errors = {.fd = STDERR_FILENO};
static bool progress_shown;
static bool hides_commands;

static bool is_gone(int fd, int reason)
{
    struct stat file;
    return reason == EPIPE || (reason == EIO && fstat(fd, &file) == 0 && S_ISCHR(file.st_mode));
}

/* False: the write failed although the stream still has a reader. */
static bool write_screen(struct stream *s, const char *bytes, size_t len)
{
    while (len > 0 && !s->gone) {
        const ssize_t done = write(s->fd, bytes, len);
        if (done < 0 && is_gone(s->fd, errno))
            s->gone = true;
        else if (done < 0 && errno != EINTR)
            return false;
        bytes += done > 0 ? done : 0;
        len -= done > 0 ? (size_t)done : 0;
    }
    return true;
}

bool tc_screen_is_read(void)
{
    return !out.gone;
}

static void erase_progress(void)
{
    static const char erase[] = "\r\033[K";
    if (progress_shown)
        (void)write_screen(&out, erase, sizeof erase - 1);
    progress_shown = false;
}

/* The number of bytes at the end that are the start of a character. */
static size_t count_unfinished(const char *bytes, size_t len)
{
    for (size_t back = 1; back < 4 && back <= len; back++) {
        const unsigned char c = (unsigned char)bytes[len - back];
        const size_t need = c >= 0xf0 ? 4 : c >= 0xe0 ? 3 : c >= 0xc0 ? 2 : 1;
        if ((c & 0xc0u) != 0x80u)
            return need > back ? back : 0;
    }
    return 0;
}

static void escape_text(struct stream *s, const char *bytes, size_t len, struct tc_buf *clean)
{
    TC_AUTO(tc_buf) all = {0};
    tc_buf_bytes(&all, s->rest, s->rest_len);
    tc_buf_bytes(&all, bytes, len);
    s->rest_len = count_unfinished(tc_buf_get(&all), all.len);
    const size_t whole = all.len - s->rest_len;
    memcpy(s->rest, tc_buf_get(&all) + whole, s->rest_len);
    for (size_t from = 0, at = 0; at <= whole; at++) {
        const char c = at < whole ? all.data[at] : '\n';
        if (c != '\n' && c != '\t')
            continue;
        tc_buf_escape_bytes(clean, TC_ESCAPE_TERMINAL, tc_buf_get(&all) + from, at - from);
        tc_buf_bytes(clean, &c, at < whole);
        from = at + 1;
    }
    clean->failed |= all.failed;
}

/* GitHub's runner obeys a line that begins with "::" after any blanks, those beyond ASCII too, or contains "##[". */
static bool completes_command(struct stream *s, char c)
{
    bool is_command = c == '[' && s->last[0] == '#' && s->last[1] == '#';
    if (c == '\n' || c == '\r') {
        s->line[0] = s->line[1] = 0;
    } else if (s->line[0] && !s->line[1]) {
        is_command |= s->line[0] == ':' && c == ':';
        s->line[1] = 1;
    } else if (!s->line[0] && (unsigned char)c > ' ' && (unsigned char)c < 0x80) {
        s->line[0] = c;
    }
    s->last[0] = s->last[1];
    s->last[1] = c;
    return is_command;
}

/* As write_screen, but a blank breaks up each workflow command. */
static bool write_text(struct stream *s, const char *bytes, size_t len)
{
    size_t from = 0;
    for (size_t at = 0; hides_commands && at < len; at++)
        if (completes_command(s, bytes[at])) {
            if (!write_screen(s, bytes + from, at - from) || !write_screen(s, " ", 1))
                return false;
            from = at;
        }
    return write_screen(s, bytes + from, len - from);
}

/* The write function for fopencookie: 0 is an error. */
static ssize_t take_printed(void *self, const char *bytes, size_t len)
{
    struct stream *s = self;
    TC_AUTO(tc_buf) clean = {0};
    erase_progress();
    if (s->painted)
        return write_text(s, bytes, len) ? (ssize_t)len : 0;
    escape_text(s, bytes, len, &clean);
    const bool done = !clean.failed && write_text(s, tc_buf_get(&clean), clean.len);
    return done ? (ssize_t)len : 0;
}

static FILE *stream_open(struct stream *s, FILE *present, int buffering)
{
    FILE *file = fopencookie(s, "w", (cookie_io_functions_t){.write = take_printed});
    if (!file)
        return present;
    setvbuf(file, NULL, buffering, BUFSIZ);
    return file;
}

void tc_screen_open(void)
{
    /* keeps the descriptor in use: a file of the run would otherwise get the number of a closed stream and receive
     * the program's output */
    int spare;
    while ((spare = open("/dev/null", O_RDWR)) >= 0 && spare <= STDERR_FILENO)
        continue;
    close(spare);
    (void)signal(SIGPIPE, SIG_IGN);
    stdout = stream_open(&out, stdout, isatty(STDOUT_FILENO) ? _IOLBF : _IOFBF);
    stderr = stream_open(&errors, stderr, _IOLBF);
}

void tc_screen_hide_commands(void)
{
    hides_commands = true;
}

void tc_screen_commands(const char *text)
{
    const bool hid = hides_commands;
    fflush(stdout);
    hides_commands = false;
    fputs(text, stdout);
    fflush(stdout);
    hides_commands = hid;
}

void tc_screen_painted(const char *text)
{
    fflush(stdout);
    out.painted = true;
    fputs(text ? text : "", stdout);
    fflush(stdout);
    out.painted = false;
}

/* The length in bytes of the first `columns` characters. */
static size_t measure_columns(const char *text, size_t columns)
{
    size_t len = 0;
    for (; text[len]; len++)
        if (((unsigned char)text[len] & 0xc0u) != 0x80u && columns-- == 0)
            break;
    return len;
}

void tc_screen_progress(const char *line)
{
    struct winsize size;
    TC_AUTO(tc_buf) clean = {0};
    const bool known = ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
    fflush(stdout);
    erase_progress();
    tc_buf_escape(&clean, TC_ESCAPE_TERMINAL, line);
    (void)write_screen(&out, tc_buf_get(&clean),
                       measure_columns(tc_buf_get(&clean), known ? size.ws_col - 1u : SIZE_MAX));
    progress_shown = clean.len > 0;
}
