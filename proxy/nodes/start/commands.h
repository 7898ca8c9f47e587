/* The replicas of a foreign cluster, started by the commands of the cluster file. What they write in their directories
 * and in the temporary ones goes to copies that last as long as the run; all else is read-only to them. An edge. */
#ifndef TC_COMMANDS_H
#define TC_COMMANDS_H

#include "injectors/process/process.h"
#include "lua/host/config/scenario.h"

#define TC_SETUP_FIRST (TC_NODES_MAX - TC_SETUP_MAX) /* the number of the first step of `setup` as a node */

struct tc_commands;

/* Call tc_images_resolve first. Finds the directories and makes room for their changes. TC_EUSAGE with file and line: a
 * directory does not exist; TC_EIO, TC_EMEMORY. */
int tc_commands_prepare(const struct tc_cluster_spec *spec, struct tc_commands **out, struct tc_error *err);

/* Where turncoat finds the log of replica `node` if that writes it itself. It begins empty, as do all files that match
 * a pattern: lines from before are no facts of this run. TC_EUSAGE, TC_EIO with the path. */
int tc_commands_log(const struct tc_commands *commands, uint16_t node, char out[static TC_PATH_MAX],
                    struct tc_error *err);

/* Starts one process: a replica, a step of `setup`, or TC_CLIENT_FIRST for the clients' command. It enters the
 * namespaces, if there are
 * (-1: none), where the files "hosts" and "resolv.conf" of the scratch directory are those of /etc. user_fd must
 * be the same in each call. The first call mounts the shared copies, and has the errors of tc_mounts_open. */
int tc_commands_start(struct tc_commands *commands, struct tc_supervisor *supervisor, uint16_t node, int user_fd,
                      int net_fd, struct tc_error *err);

/* Chooses the command for the replica's next tc_commands_start; the cluster file must give it. TC_EUSAGE: its image
 * cannot be used. */
int tc_commands_choose(struct tc_commands *commands, uint16_t node, enum tc_start_kind kind, struct tc_error *err);

/* Keeps a copy of the replica's files as they are now, if it fits in 1 GiB. Once for each replica. */
void tc_commands_keep_fresh(struct tc_commands *commands, uint16_t node);

/* Makes tc_commands_choose and tc_commands_start use that copy from now on. False: there is none. */
bool tc_commands_use_fresh(struct tc_commands *commands, uint16_t node);

/* After the step of `setup` with this node's number has ended: gives the processes that follow what it has written in
 * its directories. TC_ELIMIT: more than 1 GiB; TC_EIO with the path. */
int tc_commands_end_step(struct tc_commands *commands, uint16_t step, struct tc_error *err);

/* The absolute path at which the node sees a file that the cluster file names. A path in the source of one of its
 * mounts leads to that mount. In an image, another relative path begins at the working directory. */
void tc_commands_inner_path(const struct tc_commands *commands, uint16_t node, const char *named,
                            char out[static TC_PATH_MAX]);

/* Tells the supervisor where the replica's files are, for faults of its disk. Call it before the replica's first start.
 * TC_EUSAGE: it has too many mounts; TC_EIO, TC_EMEMORY. */
int tc_commands_set_disk(const struct tc_commands *commands, struct tc_supervisor *supervisor, uint16_t node,
                         struct tc_error *err);

/* Copies what the replica has written so far, and the temporary directories, for a second process that shares no file
 * with the others. Once for each replica. is_wiped: its `data` was wiped. TC_ELIMIT: more than 1 GiB; TC_EIO with the
 * path; TC_EMEMORY. */
int tc_commands_add_twin(struct tc_commands *commands, uint16_t node, bool is_wiped, struct tc_error *err);

/* Starts that process, which has the number `process` with the supervisor. Otherwise as tc_commands_start. */
int tc_commands_start_twin(struct tc_commands *commands, struct tc_supervisor *supervisor, uint16_t node,
                           uint16_t process, int user_fd, int net_fd, struct tc_error *err);

/* Where the twin has what the first process has at `path`, a result of tc_commands_log; "": that is no copy. */
void tc_commands_twin_path(const struct tc_commands *commands, uint16_t node, const char *path,
                           char out[static TC_PATH_MAX]);

/* From the next tc_commands_start on, the replica's emptied `data` gets what its driver gives a new replica. */
void tc_commands_add_joiner(struct tc_commands *commands, uint16_t node);

/* A file that replaces the settings in the replica's home, from the next tc_commands_start on. The caller writes it.
 * The replica must have a home that its driver reads. The path is valid as long as `commands`. */
const char *tc_commands_replace_settings(struct tc_commands *commands, uint16_t node);

/* The directory that holds the changes; for other files of the run, too. */
const char *tc_commands_scratch(const struct tc_commands *commands);

/* Removes the changes. Safe on NULL. Call after tc_supervisor_stop. */
void tc_commands_free(struct tc_commands *commands);

#endif
