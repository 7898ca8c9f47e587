/* The text of schedules, as lua/hunt/text.lua writes it: a fault is one line, and its strings contain no quotes. */
#include "search.h"

#include <string.h>

#define NO_EFFECT " -- no effect"

static bool ends_with(const char *line, size_t len, const char *end)
{
    return len >= strlen(end) && memcmp(line + len - strlen(end), end, strlen(end)) == 0;
}

void tc_schedule_read(const char *text, bool is_effective, struct tc_schedule *out)
{
    size_t used = 0;
    for (const char *line = text; *line; line += strcspn(line, "\r\n")) {
        line += strspn(line, " \t\r\n");
        size_t len = strcspn(line, "\r\n");
        const bool is_idle = ends_with(line, len, NO_EFFECT);
        len -= is_idle ? strlen(NO_EFFECT) : 0;
        if (strncmp(line, "{ \"", 3) != 0 || !ends_with(line, len, "},") || (is_idle && is_effective) ||
            used + len + 1 >= sizeof out->text)
            continue;
        memcpy(out->text + used, line, len);
        used += len;
        out->text[used++] = '\n';
    }
    out->text[used] = 0;
}

uint32_t tc_schedule_count(const struct tc_schedule *schedule)
{
    uint32_t count = 0;
    for (const char *at = schedule->text; (at = strchr(at, '\n')) != NULL; at++)
        count++;
    return count;
}

/* The end of the text if there are not so many. */
static char *find_line(struct tc_schedule *schedule, uint32_t number)
{
    char *line = schedule->text;
    for (; number > 0 && *line; number--)
        line = strchr(line, '\n') + 1;
    return line;
}

static void remove_text(char *from, const char *to)
{
    memmove(from, to, strlen(to) + 1);
}

void tc_schedule_remove(struct tc_schedule *schedule, uint32_t number)
{
    remove_text(find_line(schedule, number), find_line(schedule, number + 1));
}

/* The comma or the space before the brace that ends the entry which begins at `at`; or the end of the line. */
static char *skip_entry(char *at)
{
    bool is_quoted = false;
    for (int depth = 0; *at && *at != '\n'; at++) {
        is_quoted ^= *at == '"';
        if (!is_quoted && depth == 0 && (*at == ',' || strncmp(at, " }", 2) == 0))
            break;
        depth += is_quoted ? 0 : (*at == '{') - (*at == '}');
    }
    return at;
}

bool tc_schedule_remove_key(struct tc_schedule *schedule, uint32_t number, const char *key)
{
    char *line = find_line(schedule, number);
    for (char *at = *line ? skip_entry(line + 1) : line; strncmp(at, ", ", 2) == 0; at = skip_entry(at + 2)) {
        if (strncmp(at + 2, key, strlen(key)) != 0 || strncmp(at + 2 + strlen(key), " = ", 3) != 0)
            continue;
        remove_text(at, skip_entry(at + 2));
        return true;
    }
    return false;
}

bool tc_schedule_blame_link(struct tc_schedule *schedule, uint32_t number)
{
    static const char *const heads[] = {"{ \"drop\", by = ", "{ \"delay\", by = ", "{ \"duplicate\", by = "};
    char *line = find_line(schedule, number);
    for (size_t i = 0; i < sizeof heads / sizeof *heads; i++) {
        if (strncmp(line, heads[i], strlen(heads[i])) != 0 || strlen(schedule->text) + 2 >= sizeof schedule->text)
            continue;
        char *key = line + strlen(heads[i]) - strlen("by = ");
        memmove(key + 2, key, strlen(key) + 1);
        memcpy(key, (const char[]){'f', 'r', 'o', 'm'}, 4);
        return true;
    }
    return false;
}

bool tc_schedule_remove_traitors(struct tc_schedule *schedule)
{
    const uint32_t count = tc_schedule_count(schedule);
    for (uint32_t number = count; number-- > 0;)
        if (tc_schedule_remove_key(schedule, number, "by"))
            tc_schedule_remove(schedule, number);
    return tc_schedule_count(schedule) < count;
}

void tc_schedule_write(const struct tc_schedule *schedule, const char *name, const char *summary, const char *entries,
                       struct tc_buf *out)
{
    tc_buf_format(out, "return schedule \"%s\" {\n  summary = ", name);
    tc_buf_lua(out, summary);
    tc_buf_format(out, ",\n%s", entries);
    for (const char *line = schedule->text; *line; line = strchr(line, '\n') + 1)
        tc_buf_format(out, "  %.*s\n", (int)strcspn(line, "\n"), line);
    tc_buf_add(out, "}\n");
}
