#include "virtual.h"

#define DAY_S 86400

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
