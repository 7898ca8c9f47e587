/* Finds and reads the files of a schema. */
#ifndef TC_SCHEMA_FILES_H
#define TC_SCHEMA_FILES_H

#include "proxy/base/arena.h"
#include "proxy/base/error.h"

#define TC_SCHEMA_FILES_MAX   64 /* that are named; they may import more */
#define TC_SCHEMA_FOLDERS_MAX 16

/* Where files are looked for, in this order. All texts are borrowed. */
struct tc_schema_search {
    const char *base; /* a file: other paths count from its folder; "": from the working directory */
    const char *folders[TC_SCHEMA_FOLDERS_MAX]; /* may begin with ~ */
    size_t folder_count;
    const char *beside; /* a folder; "": none. After it comes that of `base` */
    /* Imports are last looked for in the folder of each of these files, and in all folders above it. */
    const char *files[TC_SCHEMA_FILES_MAX];
    size_t file_count;

    struct tc_arena *texts; /* takes what is read */
    bool has_beside;        /* set if a file was read there */
};

/* Reads one of `files`, or an import. TC_ENOT_FOUND, TC_EIO; TC_ELIMIT: it has more than 4 MiB, or `texts` is full. */
int tc_schema_search_read(struct tc_schema_search *search, const char *name, struct tc_slice *text);

#endif
