/* Lists and changes the fields of a message by paths such as "block.justify.signers[2]". A path also leads into bytes
 * that hold an encoded message, if they are one of a type of the protocol without any unknown field, or an object of
 * JSON or MessagePack. "envelope.NAME" is a field around the body. Errors are those of editor.h. */
#ifndef TC_ALTER_H
#define TC_ALTER_H

#include "editor.h"

#define TC_ALTER_PATH_MAX  200               /* bytes of a path, with its NUL */
#define TC_ALTER_PARTS_MAX 1024              /* that are visited in one message */
#define TC_ALTER_LIST_MAX  1024              /* elements of a changed list */
#define TC_ALTER_BYTES_MAX ((size_t)2 << 20) /* of a changed field */

/* A field, or an element of a list. Borrowed for the visit. */
struct tc_part {
    const char *path;
    struct tc_field_value value; /* of a list or an absent field only the type, and the descriptor of messages */
    bool is_list, is_absent;
    size_t size; /* elements of a list; else bytes */
};

typedef void tc_part_fn(void *self, const struct tc_part *part);

/* Visits the parts of the message, each before those inside it. Of a list these are its first four elements and its
 * last. Floating-point numbers are left out. */
void tc_alter_visit(struct tc_edit *e, tc_part_fn *each, void *self);

struct tc_alteration {
    enum tc_alteration_kind {
        TC_ALTER_VALUE,  /* `value`; a negative number wraps around in an unsigned field */
        TC_ALTER_ADD,    /* `number` is added: to a number, wrapping around; to the last byte, digit or letter */
        TC_ALTER_SIZE,   /* bytes or a list are cut or repeated to `number`; negative: so many fewer; 0: empty */
        TC_ALTER_TIMES,  /* they are repeated `number` times */
        TC_ALTER_ABSENT, /* the field or the element is removed */
        TC_ALTER_COPY,   /* it becomes what `source` has at `source_path` */
        TC_ALTER_OMIT,   /* in JSON and MessagePack, the key is removed too */
        TC_ALTER_APPEND  /* a list gets one more element: 0, "0", or a message without fields */
    } kind;
    struct tc_field_value value;
    int64_t number;
    const struct tc_message *source;
    const char *source_path;
};

/* Changes one part, and does not commit. */
int tc_alter(struct tc_edit *e, const char *path, const struct tc_alteration *alteration);

/* Whether no signature protects the message, and nothing in it names its sender. */
bool tc_alter_is_anonymous(const struct tc_protocol *protocol, const struct tc_message *m);

/* Why the sender of `before` could not have sent `after` in its place, or NULL: it names another sender that no
 * signature protects, or has statements of others that are not in `before` or `source` (may be NULL), in a protocol
 * without signed votes. Static. */
const char *tc_alter_find_forgery(const struct tc_protocol *protocol, const struct tc_message *before,
                                  const struct tc_message *source, const struct tc_message *after);

#endif
