/* Reads and writes the map of a replica's reactions, a text file that users commit. reference/manual/formats.md has its
 * format.
 *
 * In memory a map is an array of cells: objects with the strings scene, type, field, variant and answer. Its first
 * cell has `provisional`, set to true, if the map was recorded beside findings. */
#ifndef TC_MAP_FILE_H
#define TC_MAP_FILE_H

#include "reports/json_items.h"

#define TC_MAP_BYTES_MAX ((size_t)16 << 20)
#define TC_MAP_CELLS_MAX 200000u
#define TC_MAP_TEXT_MAX  4096u /* bytes of a type, a field, a variant or an answer */

/* Reads the map of a cluster with this protocol and `n` replicas. Each cell also gets its `line`, counted from 1.
 * The caller releases `cells`, which is NULL after an error.
 * TC_ENOT_FOUND: there is no such file. TC_EUSAGE, with file, line and advice: the file is damaged, too large, of a
 * newer format or of another cluster. TC_EMEMORY. */
int tc_map_read(const char *path, const char *protocol, uint32_t n, json_t **cells, struct tc_error *err);

/* Replaces the file atomically. The order of `cells` does not matter, and those without an answer are left out. A type
 * that is then without its count gets the count `varies`.
 * TC_EINTERNAL: tc_map_read would refuse these cells. TC_EIO, TC_EMEMORY.
 * After an error the file is unchanged. */
int tc_map_write(const char *path, const char *protocol, uint32_t n, const json_t *cells, struct tc_error *err);

/* The values of an object in the order of their keys. Released by the caller; NULL if out of memory. */
json_t *tc_map_sort_members(json_t *object);

#endif
