/* The notes of the engine. */
#ifndef TC_ENGINE_NOTE_H
#define TC_ENGINE_NOTE_H

#include "internal.h"
#include "proxy/base/notes.h"

/* Adds a TC_OBS_NOTE to the step; the caller sets its text. */
static inline struct tc_observation *tc_engine_note(struct tc_engine *e, enum tc_note_kind kind, uint16_t node,
                                                    uint16_t peer)
{
    struct tc_observation *o = tc_engine_observe(e, TC_OBS_NOTE, node, peer);
    o->note.kind = kind;
    return o;
}

#endif
