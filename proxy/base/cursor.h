/* Bounds-checked reading and writing of bytes with a sticky error: read or write everything, then check once. A failed
 * reader returns zeros and empty slices; a failed writer writes nothing more. Integers are big-endian unless the name
 * says `le`. Pure; nothing here allocates. */
#ifndef TC_CURSOR_H
#define TC_CURSOR_H

#include "types.h"

/* Reads borrowed bytes from the front. */
struct tc_cursor {
    const uint8_t *_data;
    size_t _len, _at;
    bool _failed;
};

/* Writes into memory that the caller owns. */
struct tc_writer {
    uint8_t *_data;
    size_t _size, _at;
    bool _failed;
};

/* A cursor at the start of `bytes`, which must outlive it. */
struct tc_cursor tc_cursor_over(struct tc_slice bytes);

/* False once a read exceeded the bytes available. Check once, at the end. */
bool tc_cursor_ok(const struct tc_cursor *c);

/* No read failed and no byte is left: the final check of a strict decoder. */
bool tc_cursor_done(const struct tc_cursor *c);

/* Bytes not read yet; 0 after a failure. */
size_t tc_cursor_left(const struct tc_cursor *c);

/* The next integer; 0 if too few bytes are left. */
uint8_t tc_cursor_u8(struct tc_cursor *c);
uint16_t tc_cursor_u16(struct tc_cursor *c);
uint32_t tc_cursor_u32(struct tc_cursor *c);
uint64_t tc_cursor_u64(struct tc_cursor *c);
uint32_t tc_cursor_u32le(struct tc_cursor *c);

/* A protobuf varint of at most ten bytes that fits 64 bits; 0 and failed otherwise. */
uint64_t tc_cursor_varint(struct tc_cursor *c);

/* The next `len` bytes, borrowed; {NULL, 0} if fewer are left. Never NULL on success, not even for len 0. */
struct tc_slice tc_cursor_bytes(struct tc_cursor *c, size_t len);

/* All remaining bytes, borrowed; moves the cursor to its end. */
struct tc_slice tc_cursor_rest(struct tc_cursor *c);

/* A writer into data[0 … size-1]. */
struct tc_writer tc_writer_into(uint8_t *data, size_t size);
/* False once a write exceeded the memory. Check once, at the end. */
bool tc_writer_ok(const struct tc_writer *w);

/* The bytes written; {NULL, 0} if a write failed. Borrows the caller's memory. */
struct tc_slice tc_writer_bytes(const struct tc_writer *w);

/* Append a number or bytes. A varint is encoded as in protobuf: 7 bits a byte, the lowest first. */
void tc_writer_u8(struct tc_writer *w, uint8_t value);
void tc_writer_u16(struct tc_writer *w, uint16_t value);
void tc_writer_u32(struct tc_writer *w, uint32_t value);
void tc_writer_u64(struct tc_writer *w, uint64_t value);
void tc_writer_u32le(struct tc_writer *w, uint32_t value);
void tc_writer_u64le(struct tc_writer *w, uint64_t value);
void tc_writer_varint(struct tc_writer *w, uint64_t value);
void tc_writer_slice(struct tc_writer *w, struct tc_slice bytes);

/* Reads a varint of at most `len_max` ≤ 10 bytes. Returns its length; 0: it is not complete; -1: it is longer. */
static inline int tc_varint_read(struct tc_slice in, size_t len_max, uint64_t *value)
{
    *value = 0;
    for (size_t i = 0; i < len_max && i < in.len; i++) {
        *value |= (uint64_t)(in.data[i] & 0x7f) << (7 * i);
        if (in.data[i] < 0x80)
            return (int)i + 1;
    }
    return in.len < len_max ? 0 : -1;
}

/* Writes a varint where the caller has room for it, ten bytes at most. Returns its length. */
size_t tc_varint_write(uint8_t *at, uint64_t value);

#endif
