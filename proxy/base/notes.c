#include "notes.h"

#include <assert.h>
#include <string.h>

static const char *const note_names[TC_NOTE_KINDS] = {
#define TC_NOTE(id, name) name,
#include "notes.def"
#undef TC_NOTE
};

const char *tc_note_kind_name(enum tc_note_kind kind)
{
    assert(kind < TC_NOTE_KINDS);
    return note_names[kind];
}

enum tc_note_kind tc_note_kind_parse(const char *name)
{
    for (int kind = 0; name && kind < TC_NOTE_KINDS; kind++)
        if (strcmp(name, note_names[kind]) == 0)
            return (enum tc_note_kind)kind;
    return TC_NOTE_PLAIN;
}
