/* The functions of `host` that read and write files. */
#include "host.h"

#include "proxy/base/files/files.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define READ_MAX ((lua_Integer)32 << 20) /* bytes */
#define LIST_MAX ((size_t)1 << 20)       /* bytes of the names in one directory */

static int read_file(lua_State *L)
{
    struct tc_bytes *buffer = &tc_init_host_of(L)->buffer;
    const size_t size_max = (size_t)luaL_optinteger(L, 2, READ_MAX);
    const off_t offset = luaL_optinteger(L, 3, 0);
    const int fd = open(luaL_checkstring(L, 1), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    uint8_t piece[16384];
    if (fd < 0)
        return 0;
    for (buffer->len = 0; buffer->len < size_max;) {
        const ssize_t len = pread(fd, piece, sizeof piece, offset + (off_t)buffer->len);
        if (len <= 0 || tc_bytes_append(buffer, (struct tc_slice){piece, (size_t)len}) != 0)
            break;
    }
    close(fd);
    return tc_init_push_buffer(L);
}

/* Writes the text at 3 to the folder at 1 under the name at 2, and returns the path. */
static int write_file(lua_State *L, bool is_new)
{
    struct tc_error err = {0};
    size_t len;
    const char *folder = luaL_checkstring(L, 1), *text = luaL_checklstring(L, 3, &len);
    const char *path = lua_pushfstring(L, "%s/%s", folder, luaL_checkstring(L, 2));
    int status = tc_files_make_path(folder, &err);
    if (status == 0)
        status = is_new ? tc_files_create(path, 0666, text, len, &err) : tc_files_replace(path, text, len, &err);
    return status < 0 ? tc_init_fail(L, &err) : 1;
}

static int create_file(lua_State *L)
{
    return write_file(L, true);
}

static int replace_file(lua_State *L)
{
    return write_file(L, false);
}

static int remove_file(lua_State *L)
{
    unlink(luaL_checkstring(L, 1));
    return 0;
}

static int list_directory(lua_State *L)
{
    struct tc_bytes *buffer = &tc_init_host_of(L)->buffer;
    DIR *list = opendir(luaL_checkstring(L, 1));
    buffer->len = 0;
    for (const struct dirent *entry; list && buffer->len < LIST_MAX && (entry = readdir(list));)
        if (tc_bytes_append(buffer, (struct tc_slice){(const uint8_t *)entry->d_name, strlen(entry->d_name) + 1}) != 0)
            break;
    if (list)
        closedir(list);
    return tc_init_push_buffer(L);
}

static int examine_path(lua_State *L)
{
    char whole[PATH_MAX];
    struct stat status;
    if (!realpath(luaL_checkstring(L, 1), whole) || stat(whole, &status) != 0)
        return 0;
    lua_pushstring(L, whole);
    lua_pushstring(L, S_ISDIR(status.st_mode) ? "directory" : S_ISREG(status.st_mode) ? "file" : "other");
    lua_pushinteger(L, status.st_size);
    return 3;
}

const luaL_Reg tc_init_files[] = {{"read", read_file},
                                  {"create", create_file},
                                  {"replace", replace_file},
                                  {"remove", remove_file},
                                  {"list", list_directory},
                                  {"stat", examine_path},
                                  {NULL, NULL}};
