/* Signing histories in the interchange format of EIP-3076, version 5, which Ethereum's validator clients export: read,
 * held against the conditions for slashing, and reported. The files have no signatures, so they are taken as true. */
#ifndef TC_INTERCHANGE_H
#define TC_INTERCHANGE_H

#include "proxy/base/error.h"
#include "reports/document/document.h"

#define TC_INTERCHANGE_FILE_MAX    ((size_t)1 << 30)  /* bytes */
#define TC_INTERCHANGE_ENTRY_MAX   ((size_t)64 << 20) /* bytes of one element of "data" */
#define TC_INTERCHANGE_RECORDS_MAX ((size_t)1 << 24)  /* votes and blocks of all files */
#define TC_INTERCHANGE_KEPT        10                 /* findings of each kind that are shown */
#define TC_INTERCHANGE_KEY_SIZE    48
#define TC_INTERCHANGE_ROOT_SIZE   32

/* An element of "data". A key may have several, also in one file. */
struct tc_interchange_entry {
    uint8_t key[TC_INTERCHANGE_KEY_SIZE];
    const char *path; /* borrowed */
    uint32_t place;   /* in "data", from 0 */
};

/* A signed vote or block. */
struct tc_interchange_record {
    uint64_t source, target; /* epochs; of a block 0 and its slot */
    uint8_t root[TC_INTERCHANGE_ROOT_SIZE];
    uint32_t entry; /* index in `entries` */
    uint32_t place; /* in the entry's list, from 0 */
    uint32_t key;   /* the same number for equal keys; set by tc_interchange_judge */
    bool is_block, has_root;
};

/* Initialise with {0}. */
struct tc_interchange {
    struct tc_interchange_entry *entries;
    struct tc_interchange_record *records;
    size_t entry_count, record_count, file_count;
    uint8_t _chain[TC_INTERCHANGE_ROOT_SIZE];
    const char *_first_path;
    size_t _entry_room, _record_room;
};

enum tc_interchange_kind {
    TC_INTERCHANGE_DOUBLE_VOTE,
    TC_INTERCHANGE_SURROUND_VOTE,
    TC_INTERCHANGE_DOUBLE_BLOCK,
    TC_INTERCHANGE_REVERSED_VOTE, /* its source is after its target */
    TC_INTERCHANGE_UNKNOWN,       /* two records that may be one: a signing root is missing. No violation */
    TC_INTERCHANGE_KIND_COUNT
};

struct tc_interchange_findings {
    /* Epochs or slots of a key with several records, votes that are surrounded, or votes. */
    uint64_t count;
    /* The first ones. Of a surround vote the outer one comes first; a reversed vote stands twice. */
    struct tc_interchange_record pairs[TC_INTERCHANGE_KEPT][2];
};

struct tc_interchange_result {
    struct tc_interchange_findings found[TC_INTERCHANGE_KIND_COUNT];
    uint64_t votes, blocks, keys, guilty_keys;
    int exit_code; /* 1: violated; 3: no record, or two that may be one; else 0 */
};

/* Adds the records of a file or pipe, plain or gzipped; `path` must live as long as `history`. TC_EUSAGE, with the
 * place in the file: it cannot be read, is malformed, exceeds a limit, or is of another chain than the first.
 * TC_EMEMORY. */
int tc_interchange_read(struct tc_interchange *history, const char *path, struct tc_error *err);

/* Takes O(n log n) steps, and reorders the records. TC_EMEMORY. */
int tc_interchange_judge(struct tc_interchange *history, struct tc_interchange_result *result, struct tc_error *err);

/* Begins a document with the findings, a test for each kind of them, and the verdict; the caller frees it. With
 * `is_quiet`, a terminal shows only the verdict. */
void tc_interchange_describe(struct tc_document *document, const struct tc_interchange *history,
                             const struct tc_interchange_result *result, bool is_quiet);

void tc_interchange_free(struct tc_interchange *history);

#endif
