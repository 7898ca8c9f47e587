/* The kinds of notes. Code selects and groups notes by their kind; their text is only shown. */
#ifndef TC_NOTES_H
#define TC_NOTES_H

enum tc_note_kind {
#define TC_NOTE(id, name) TC_NOTE_##id,
#include "notes.def"
#undef TC_NOTE
    TC_NOTE_KINDS
};

/* The stored name of a kind, such as "virtual-time". Static. */
const char *tc_note_kind_name(enum tc_note_kind kind);

/* The kind with this name. TC_NOTE_PLAIN for NULL, and for a name that this version does not know. */
enum tc_note_kind tc_note_kind_parse(const char *name);

#endif
