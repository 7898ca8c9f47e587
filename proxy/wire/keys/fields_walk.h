/* Shared by the readers of configuration files, which report each value with its path. */
#ifndef TC_KEY_FIELDS_WALK_H
#define TC_KEY_FIELDS_WALK_H

#include "fields.h"

#define TC_KEY_PATH_SIZE 512 /* bytes, with the NUL; values with longer paths are not reported */
#define TC_KEY_DEPTH_MAX 64  /* lists and tables in each other */

struct tc_key_walk {
    /* `value` is valid during the call; data NULL: a table, or a list that is not one of bytes. */
    void (*visit)(void *self, const char *path, struct tc_slice value);
    void *self;
    char path[TC_KEY_PATH_SIZE];
    size_t path_len; /* may exceed the room; restore it to leave a name or place */
    unsigned depth;
    struct tc_slice written;   /* the reported value as it stands in the file; not set for YAML */
    uint8_t *scratch, *listed; /* for one text and for one list of bytes; each as long as the file */
};

/* Append to the path. */
void tc_key_walk_name(struct tc_key_walk *w, struct tc_slice name);
void tc_key_walk_place(struct tc_key_walk *w, size_t place);

/* Reports the value at the present path. */
void tc_key_walk_visit(struct tc_key_walk *w, struct tc_slice value);

/* Stores a number from -128 to 255 in w->listed[place]. False: the text is none. */
bool tc_key_walk_byte(struct tc_key_walk *w, size_t place, struct tc_slice text);

/* The first two return the line of a mistake, from 1, or 0. The third skips lines that it does not understand. */
size_t tc_key_walk_json(struct tc_key_walk *w, struct tc_slice text);
size_t tc_key_walk_yaml(struct tc_key_walk *w, struct tc_slice text);
void tc_key_walk_lines(struct tc_key_walk *w, struct tc_slice text);

#endif
