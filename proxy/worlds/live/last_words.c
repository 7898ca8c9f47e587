/* The last words become the identity of a crash. A process that ends silently has a last line too, but another one in
 * each run. So a line counts only if it came just before the end, and the replica has never outlived one like it. */
#include "last_words.h"

#include "proxy/base/characters.h"

#include <signal.h>
#include <string.h>

#define SHUTDOWN_NS UINT64_C(500000000) /* from a complaint to the exit */
#define AT_ONCE_NS  UINT64_C(50000000)  /* from any other line to the exit */

enum weight { ROUTINE, NEUTRAL, COMPLAINT, ERROR, FATAL };

static enum weight weigh_line(const struct tc_log_line *line)
{
    if (line->level >= TC_LOG_ERROR)
        return line->level == TC_LOG_FATAL ? FATAL : ERROR;
    if (tc_log_is_complaint(line->message))
        return COMPLAINT;
    return line->level == TC_LOG_INFO ? ROUTINE : NEUTRAL;
}

/* Frames of a stack, a program's usage, and what a shell or `go run` says about the end. */
static bool is_trailer(const char *text)
{
    const struct tc_log_word first = tc_log_scan_word((struct tc_slice){(const uint8_t *)text, strlen(text)}, "");
    const bool is_unspaced = first.letters > 1 && first.width == 0; /* Chinese or Japanese */
    const bool is_one_word = !strpbrk(text, " :") && !is_unspaced;
    return is_one_word || *text == ' ' || text[strlen(text) - 1] == ':' || strstr(text, "(core dumped)") ||
           strstr(text, "exit status ") == text;
}

static void remove_line(struct tc_last_words *w, size_t at)
{
    w->count--;
    memmove(&w->lines[at], &w->lines[at + 1], (w->count - at) * sizeof *w->lines);
}

static void forget_outlived(struct tc_last_words *w, uint64_t now_ns)
{
    for (size_t i = w->count; i-- > 0;) {
        const struct tc_last_line *line = &w->lines[i];
        if (line->weight == FATAL || now_ns - line->time_ns <= SHUTDOWN_NS)
            continue;
        w->routine[line->hash % TC_ROUTINE_SLOTS] = line->hash;
        remove_line(w, i);
    }
}

/* The entry for a new line. It replaces the oldest of the lightest, which is then routine unless it complains. */
static struct tc_last_line *make_room(struct tc_last_words *w)
{
    size_t lightest = 0;
    if (w->count < TC_LAST_LINES)
        return &w->lines[w->count++];
    for (size_t i = 1; i < w->count; i++)
        if (w->lines[i].weight < w->lines[lightest].weight)
            lightest = i;
    if (w->lines[lightest].weight == NEUTRAL)
        w->routine[w->lines[lightest].hash % TC_ROUTINE_SLOTS] = w->lines[lightest].hash;
    remove_line(w, lightest);
    return &w->lines[w->count++];
}

/* Rust's anyhow and eyre print an error's causes below it. */
static void read_trailer(struct tc_last_words *w, const char *text)
{
    if (*text != ' ') {
        w->is_in_causes = w->count > 0 && !w->is_followed && strcmp(text, "Caused by:") == 0;
    } else if (w->is_in_causes) {
        char *error = w->lines[w->count - 1].text;
        struct tc_text t = {.buffer = error, .size = TC_LOG_LINE_SIZE, .len = strlen(error)};
        tc_text_add(&t, ": %s", text + strspn(text, " "));
    }
}

void tc_last_words_restart(struct tc_last_words *w)
{
    w->count = 0;
    w->is_in_causes = false;
}

void tc_last_words_read(struct tc_last_words *w, struct tc_slice line, uint64_t now_ns)
{
    char text[TC_LOG_LINE_SIZE];
    struct tc_log_line parts;
    tc_log_clean(line, text, sizeof text);
    if (is_trailer(text)) {
        read_trailer(w, text);
        return;
    }
    forget_outlived(w, now_ns);
    tc_log_split(text, &parts);
    const enum weight weight = weigh_line(&parts);
    const uint32_t hash = weight == ROUTINE ? 0 : (uint32_t)tc_log_hash_words(parts.message);
    w->is_in_causes = false;
    w->is_followed = weight != FATAL && (hash == 0 || w->routine[hash % TC_ROUTINE_SLOTS] == hash);
    if (w->is_followed)
        return;
    for (size_t i = 0; i < w->count; i++) {
        if (w->lines[i].hash == hash && w->lines[i].weight == weight) { /* the first stays, to be outlived */
            w->is_followed = true;
            return;
        }
    }
    struct tc_last_line *last = make_room(w);
    last->time_ns = now_ns;
    last->hash = hash;
    last->weight = (uint8_t)weight;
    memcpy(last->text, text, strlen(text) + 1);
}

const char *tc_last_words_choose(const struct tc_last_words *w, int status, uint64_t now_ns)
{
    const int number = status < 0 ? -status : status - TC_STATUS_SIGNALLED;
    const bool is_sudden = number > 0 && number <= SIGSYS && number != SIGABRT;
    for (size_t i = 0; i < w->count; i++)
        if (w->lines[i].weight == FATAL)
            return w->lines[i].text;
    if (is_sudden || w->count == 0)
        return "";
    for (size_t i = w->count; i-- > 0;)
        if (w->lines[i].weight >= COMPLAINT && now_ns - w->lines[i].time_ns <= SHUTDOWN_NS)
            return w->lines[i].text;
    const struct tc_last_line *last = &w->lines[w->count - 1];
    return !w->is_followed && (last->weight == ERROR || now_ns - last->time_ns <= AT_ONCE_NS) ? last->text : "";
}
