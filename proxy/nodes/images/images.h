/* Container images: finds, builds and unpacks those that a cluster names. An edge. Not thread-safe. */
#ifndef TC_IMAGES_H
#define TC_IMAGES_H

#include "injectors/process/process.h"
#include "lua/host/config/scenario.h"

#include <limits.h>

/* Completes each process that has an image, a build or an entrypoint: see struct tc_container_spec. Call it outside
 * virtual time, and before the runs of a command are started: it keeps the engine's answers in the environment, so that
 * neither this process nor its children ask again. A second call changes nothing.
 *
 * TC_EUSAGE with file, line and reason: an image is missing, broken or too large, or a build fails.
 * TC_EUNREACHABLE: an engine is needed, and none works; the first line of the text says why. TC_EIO, TC_EMEMORY. */
int tc_images_resolve(struct tc_cluster_spec *spec, struct tc_error *err);

/* The sentence which says that this machine's programs stand in for images; NULL: they do not. Static. */
const char *tc_images_note(const struct tc_cluster_spec *spec);

/* Sets the user and groups of `identity` from "USER" or "USER:GROUP", by /etc/passwd and /etc/group below `root` (NULL:
 * the machine's). `home` is "/" for a number without an entry. TC_EUSAGE: a name has no entry. */
int tc_images_find_user(const char *root, const char *name, struct tc_process_identity *identity,
                        char home[static TC_PATH_MAX], struct tc_error *err);

#endif
