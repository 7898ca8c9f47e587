/* Other encodings of a message, as programs make them for signatures and digests: without some fields, sorted, or
 * spaced otherwise. */
#ifndef TC_REWRITE_H
#define TC_REWRITE_H

#include "codec.h"

#define TC_REWRITE_PATHS_MAX 16

enum tc_rewrite_action { TC_REWRITE_KEEP = 0, TC_REWRITE_WITHOUT, TC_REWRITE_EMPTY, TC_REWRITE_NULL };

struct tc_rewrite {
    struct tc_rewrite_path {
        const char *text; /* borrowed: "sig", "block.votes[2].sig"; a list without a place stands for all elements */
        enum tc_rewrite_action action;
    } paths[TC_REWRITE_PATHS_MAX];
    size_t path_count;
    bool is_sorted; /* members by the bytes of their names, at all depths */
    enum { TC_SPACES_KEEP = 0, TC_SPACES_NONE, TC_SPACES_ONE } spaces; /* behind the commas and colons of JSON */
};

/* Rewrites one value of JSON or MessagePack into `arena`, without the spaces around it. A path that leads nowhere
 * changes nothing. TC_EMALFORMED, TC_ELIMIT. */
int tc_rewrite_text(const struct tc_syntax *syntax, struct tc_slice text, const struct tc_rewrite *how,
                    struct tc_arena *arena, struct tc_slice *out);

/* Removes a member with its key from a decoded object of JSON or MessagePack, in place. tc_fields_clear would leave a
 * null. TC_EUSAGE: the message is no such object; errors of tc_rewrite_text and tc_fields_clear. */
int tc_rewrite_omit(struct tc_fields fields, const char *name, struct tc_arena *arena);

/* Applies one path to a message of a schema, in place. `omits_zero`: the encoding leaves out a plain field that is
 * empty. TC_ENOT_FOUND: the schema has no such field; TC_EUSAGE: the field cannot be absent; TC_ELIMIT. */
int tc_rewrite_fields(struct tc_fields fields, struct tc_rewrite_path path, bool omits_zero, struct tc_arena *arena);

#endif
