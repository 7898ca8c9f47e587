/* Arbitrary bytes as the archive of an image. Nothing may appear beside the directory into which it is unpacked. */
#define _GNU_SOURCE
#include "injectors/process/paths.h"
#include "proxy/base/files/files.h"
#include "proxy/nodes/images/internal.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char top[] = "/tmp/fuzz-image-XXXXXX", path[64];
    struct tc_image_room room = {1 << 20, 100};
    struct tc_image_layout layout = {0};
    struct tc_error err = {0};
    const int fd = memfd_create("image", 0);
    if (fd < 0 || write(fd, data, size) != (ssize_t)size || !mkdtemp(top))
        abort();
    snprintf(path, sizeof path, "%s/root", top);
    const int root = tc_path_make(AT_FDCWD, path, true);
    if (root < 0)
        abort();
    if (tc_image_unpack(fd, NULL, root, &room, &err) == 0 && tc_image_layout_read(root, "", &layout, &err) == 0)
        (void)tc_image_layout_unpack(root, &layout, root, &room, &err);
    json_decref(layout.config);
    json_decref(layout.layers);
    close(root);
    close(fd);
    tc_files_discard(path);
    if (rmdir(top))
        abort();
    return 0;
}
