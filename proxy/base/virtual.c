#include "virtual.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DAY_S     86400
#define YEAR_MIN  2001
#define YEAR_MAX  2199
#define DATE_ONLY (sizeof "2026-12-27" - 1)

#define NAME(name, word, text) word,
#define TEXT(name, word, text) text,

const char *tc_virtual_event_name(enum tc_virtual_event_kind kind)
{
    static const char *const names[] = {TC_VIRTUAL_EVENTS(NAME)};
    return names[kind];
}

const char *tc_virtual_event_text(enum tc_virtual_event_kind kind)
{
    static const char *const texts[] = {TC_VIRTUAL_EVENTS(TEXT)};
    return texts[kind];
}

int64_t tc_virtual_default_date(int64_t now_s)
{
    return (now_s / DAY_S + 1) * DAY_S;
}

/* Months are counted from January 1970. */
static int count_days(int month)
{
    static const int days[12] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    const int year = 1970 + month / 12;
    return days[month % 12] + (month % 12 == 1 && year % 4 == 0 && (year % 100 != 0 || year % 400 == 0));
}

const char *tc_virtual_format_date(int64_t date_s, char text[static TC_VIRTUAL_DATE_SIZE])
{
    const int second = (int)(date_s % DAY_S);
    int64_t day = date_s / DAY_S;
    int month = 0;
    for (; month < (YEAR_MAX + 1 - 1970) * 12 && day >= count_days(month); month++)
        day -= count_days(month);
    snprintf(text, TC_VIRTUAL_DATE_SIZE, "%04d-%02d-%02dT%02d:%02d:%02dZ", 1970 + month / 12, month % 12 + 1,
             (int)day + 1, second / 3600, second / 60 % 60, second % 60);
    if (second == 0)
        text[DATE_ONLY] = '\0';
    return text;
}

int tc_virtual_parse_date(const char *text, int64_t *date_s, struct tc_error *err)
{
    static const char form[] = "0000-00-00T00:00:00Z";
    static const size_t places[6] = {0, 5, 8, 11, 14, 17};
    const size_t len = strlen(text);
    long part[6] = {0};
    bool fits = len == DATE_ONLY || len == strlen(form);
    for (size_t i = 0; fits && i < len; i++)
        fits = form[i] == '0' ? text[i] >= '0' && text[i] <= '9' : text[i] == form[i];
    for (size_t i = 0; fits && i < 6 && places[i] < len; i++)
        part[i] = strtol(text + places[i], NULL, 10);
    const int month = (int)((part[0] - 1970) * 12 + part[1] - 1);
    if (!fits || part[0] < YEAR_MIN || part[0] > YEAR_MAX || part[1] < 1 || part[1] > 12 || part[2] < 1 ||
        part[2] > count_days(month) || part[3] > 23 || part[4] > 59 || part[5] > 59)
        return tc_error_set(
            err, TC_EUSAGE,
            "--date expects a date such as 2026-12-27 or 2026-12-27T10:00:00Z, from %d to %d, found '%s'", YEAR_MIN,
            YEAR_MAX, text);
    int64_t day = part[2] - 1;
    for (int earlier = 0; earlier < month; earlier++)
        day += count_days(earlier);
    *date_s = day * DAY_S + part[3] * 3600 + part[4] * 60 + part[5];
    return 0;
}
