/* Decompresses gzip (RFC 1952), including files that consist of several members. */
#include "unpack.h"

#include <stdlib.h>
#include <zlib.h>

#define GZIP      0x1f /* first byte of a gzip file; no capture begins with it */
#define GZIP_ONLY (16 + MAX_WBITS)
#define PIECE_MAX ((size_t)1 << 20)

struct unpacking {
    FILE *from;
    z_stream z;
    uint64_t left; /* bytes that may still be decompressed */
    bool between;  /* between two members, where the file may end */
    const char **damage;
    uint8_t packed[65536];
};

static bool fill_input(struct unpacking *u)
{
    if (u->z.avail_in == 0) {
        u->z.next_in = u->packed;
        u->z.avail_in = (uInt)fread(u->packed, 1, sizeof u->packed, u->from);
    }
    if (u->z.avail_in == 0 && !u->between)
        *u->damage = "its gzip data are cut";
    return u->z.avail_in > 0;
}

/* Like read(2), but reports an error as the end of the file. */
static ssize_t decompress(void *self, char *to, size_t size)
{
    struct unpacking *u = self;
    const size_t piece = size < PIECE_MAX ? size : PIECE_MAX, room = piece < u->left ? piece : u->left;
    u->z.next_out = (Bytef *)to;
    u->z.avail_out = (uInt)room;
    if (room == 0)
        *u->damage = "it unpacks to more than is read; unpack it first";
    while (!*u->damage && u->z.avail_out == room && fill_input(u)) {
        if (u->between && (*u->z.next_in != GZIP || inflateReset(&u->z) != Z_OK))
            break; /* padding after the last member */
        const int status = inflate(&u->z, Z_NO_FLUSH);
        u->between = status == Z_STREAM_END;
        if (status != Z_OK && status != Z_STREAM_END && status != Z_BUF_ERROR)
            *u->damage = "its gzip data are damaged";
    }
    u->left -= room - u->z.avail_out;
    return (ssize_t)(room - u->z.avail_out);
}

static int close_gzip(void *self)
{
    struct unpacking *u = self;
    const int result = fclose(u->from);
    inflateEnd(&u->z);
    free(u);
    return result;
}

FILE *tc_capture_unpack(FILE *file, uint64_t bytes_max, const char **damage)
{
    *damage = NULL;
    if (ungetc(getc(file), file) != GZIP)
        return file;
    struct unpacking *u = calloc(1, sizeof *u);
    if (u && inflateInit2(&u->z, GZIP_ONLY) == Z_OK) {
        u->from = file;
        u->left = bytes_max;
        u->damage = damage;
        FILE *unpacked = fopencookie(u, "r", (cookie_io_functions_t){.read = decompress, .close = close_gzip});
        if (unpacked)
            return unpacked;
        inflateEnd(&u->z);
    }
    free(u);
    fclose(file);
    return NULL;
}
