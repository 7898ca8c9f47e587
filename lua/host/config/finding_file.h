/* The file of a known finding. It begins with its facts, and may go on with the script of its attack:
 *
 *   finding {
 *     cause   = "bounded-recovery/no-view-change",
 *     needs   = { "cut" },
 *     command = { "run", "{file}" },
 *     …
 *   }
 *   return schedule "halt" { … }
 */
#ifndef TC_FINDING_FILE_H
#define TC_FINDING_FILE_H

#include "oracles/facts/oracle.h"
#include "proxy/base/fault_kinds.h"
#include "proxy/base/shell.h"
#include "proxy/base/worlds.h"

#define TC_FINDING_FILES_MAX 1000     /* in one directory */
#define TC_FINDING_SELF      "{file}" /* the word of `command` that stands for the file itself */
#define TC_FINDING_RUNS_MAX  1000     /* in `repeats` */
#define TC_DATE_SIZE         11       /* "2027-03-01" */

/* Paths are from the current directory, or absolute. A text that the file lacks is "". */
struct tc_finding_file {
    char path[TC_PATH_MAX];
    char cause[TC_IDENTITY_MAX], harm[TC_NAME_MAX], summary[1024];
    char owner[128], expires[TC_DATE_SIZE], fixed[TC_DATE_SIZE];
    char cluster[TC_PATH_MAX];  /* "": its replicas are turncoat's own, or those of its scenario */
    char protocol[TC_NAME_MAX]; /* of those replicas */
    const struct tc_world *world;
    struct tc_shell_words command; /* without "turncoat". It has `path` in place of TC_FINDING_SELF */
    uint64_t seed;
    tc_mixes needs; /* the mixes of faults, one of which it needs; 0: not stated */
    uint32_t format;
    uint32_t shown, runs; /* with other seeds; 0 runs: not measured */
    uint32_t scripts;     /* the checksum of the other Lua files that `command` names; 0: not stated */
    uint32_t harm_line, cluster_line, command_line;
    size_t facts_at, script_at; /* offsets into the text of tc_source_read: behind the braces of `finding` */
};

/* Whether the path leads to a regular file that begins like a finding. */
bool tc_finding_file_is(const char *path);
/* TC_EUSAGE names the file and line of a mistake, also in the script's syntax. Other errors as tc_source_read. */
int tc_finding_file_load(const char *lua_dir, const char *path, struct tc_finding_file *out, struct tc_error *err);
/* Reads all findings of a directory, which may be missing, in the order of their names. It leaves out ordinary scripts.
 * The caller frees *files in every case. TC_ELIMIT: there are too many; TC_EIO; errors as above. */
int tc_finding_files_load(const char *lua_dir, const char *dir, struct tc_finding_file **files, uint32_t *count,
                          struct tc_error *err);

/* Writes the path that leads from the directory `from` to `to`. It begins with "./" or "../". The last part of either
 * may be missing. False: another part is missing, or the result is too long. */
bool tc_finding_relate(const char *from, const char *to, char out[static TC_PATH_MAX]);

#endif
