/* Capture files as users have them: compressed with gzip, and pcapng with several interfaces and sections. */
#define _GNU_SOURCE
#include "proxy/worlds/capture/packets.h"
#include "proxy/worlds/capture/read.h"
#include "proxy/worlds/capture/unpack.h"

#include <pcap.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include <cmocka.h>

/* ---- gzip ---- */

/* A gzip member that holds `text`; the caller frees it. */
static uint8_t *pack(const void *text, size_t len, size_t *packed_len)
{
    z_stream z = {.next_in = (Bytef *)(uintptr_t)text, .avail_in = (uInt)len};
    uint8_t *packed = malloc(len + 100);
    assert_non_null(packed);
    assert_int_equal(deflateInit2(&z, 6, Z_DEFLATED, 16 + MAX_WBITS, 8, Z_DEFAULT_STRATEGY), Z_OK);
    z.next_out = packed;
    z.avail_out = (uInt)len + 100;
    assert_int_equal(deflate(&z, Z_FINISH), Z_STREAM_END);
    *packed_len = z.total_out;
    deflateEnd(&z);
    return packed;
}

/* Returns the number of decompressed bytes. */
static size_t unpack(const uint8_t *bytes, size_t len, uint64_t bytes_max, char *out, size_t size, const char **damage)
{
    FILE *file = tc_capture_unpack(fmemopen((void *)(uintptr_t)bytes, len, "rb"), bytes_max, damage);
    assert_non_null(file);
    const size_t got = fread(out, 1, size, file);
    fclose(file);
    return got;
}

static void members_are_decompressed_in_sequence(void **state)
{
    uint8_t file[400] = {0};
    char out[100];
    const char *damage;
    size_t one, two;
    uint8_t *hello = pack("hello ", 6, &one), *world = pack("world", 5, &two);
    memcpy(file, hello, one);
    memcpy(file + one, world, two);
    assert_int_equal(unpack(file, one + two, 1000, out, sizeof out, &damage), 11);
    assert_memory_equal(out, "hello world", 11);
    assert_null(damage);
    /* the trailing zeros are ignored */
    assert_int_equal(unpack(file, one + two + 100, 1000, out, sizeof out, &damage), 11);
    assert_null(damage);
    assert_int_equal(unpack((const uint8_t *)"plain", 5, 2, out, sizeof out, &damage), 5);
    assert_memory_equal(out, "plain", 5);
    for (size_t cut = 1; cut < one; cut++) {
        assert_true(unpack(file, cut, 1000, out, sizeof out, &damage) <= 6);
        assert_non_null(strstr(damage, "cut"));
    }
    file[one - 6] ^= 1; /* its checksum */
    unpack(file, one, 1000, out, sizeof out, &damage);
    assert_non_null(strstr(damage, "damaged"));
    free(hello);
    free(world);
}

static void a_decompression_bomb_ends_at_the_limit(void **state)
{
    const size_t size = 20u << 20, bound = 1u << 20;
    const char *damage;
    size_t len;
    char *zeros = calloc(1, size);
    assert_non_null(zeros);
    uint8_t *bomb = pack(zeros, size, &len);
    assert_true(len < size / 500);
    assert_int_equal(unpack(bomb, len, bound, zeros, size, &damage), bound);
    assert_non_null(strstr(damage, "unpack it first"));
    free(bomb);
    free(zeros);
}

/* ---- pcapng ---- */

struct file {
    uint8_t bytes[4096];
    size_t len;
    bool big_endian;
};

static void put(struct file *f, uint64_t value, size_t size)
{
    for (size_t i = 0; i < size; i++)
        f->bytes[f->len++] = (uint8_t)(value >> 8 * (f->big_endian ? size - 1 - i : i));
}

/* A block with these 32-bit numbers and a text. */
static void block(struct file *f, uint32_t type, const uint32_t *numbers, size_t count, const char *text)
{
    const uint32_t padded = (uint32_t)(strlen(text) + 3) / 4 * 4, total = 12 + 4 * (uint32_t)count + padded;
    put(f, type, 4);
    put(f, total, 4);
    for (size_t i = 0; i < count; i++)
        put(f, numbers[i], 4);
    memcpy(f->bytes + f->len, text, strlen(text));
    f->len += padded;
    put(f, total, 4);
}

static void section(struct file *f, bool big_endian)
{
    f->big_endian = big_endian;
    block(f, 0x0a0d0d0a, (const uint32_t[]){0x1a2b3c4d, big_endian ? 0x00010000 : 1, UINT32_MAX, UINT32_MAX}, 4, "");
}

/* With an option for the time resolution (0: none), and one for the clock's offset in seconds. */
static void interface(struct file *f, uint16_t link_type, uint8_t resolution, int64_t offset_s)
{
    const uint32_t total = 12 + 8 + (resolution ? 8 : 0) + 12 + 4;
    put(f, 1, 4);
    put(f, total, 4);
    put(f, link_type, 2);
    put(f, 0, 2);
    put(f, 5, 4); /* snap length */
    if (resolution) {
        put(f, 9, 2);
        put(f, 1, 2);
        put(f, resolution, 1);
        put(f, 0, 3);
    }
    put(f, 14, 2);
    put(f, 8, 2);
    put(f, (uint64_t)offset_s, 8);
    put(f, 0, 4);
    put(f, total, 4);
}

static void packet(struct file *f, uint32_t number, uint64_t ticks, const char *text)
{
    const uint32_t len = (uint32_t)strlen(text);
    block(f, 6, (const uint32_t[]){number, (uint32_t)(ticks >> 32), (uint32_t)ticks, len, len}, 5, text);
}

static struct tc_capture_packets *open_packets(struct file *f)
{
    struct tc_capture_packets *packets;
    struct tc_error err = {0};
    assert_int_equal(tc_capture_packets_open(fmemopen(f->bytes, f->len, "rb"), "x.pcapng", &packets, &err), 0);
    return packets;
}

static void expect(struct tc_capture_packets *packets, int link_type, uint64_t wall_ns, const char *text)
{
    struct tc_capture_raw got;
    struct tc_error err = {0};
    const int status = tc_capture_packets_next(packets, &got, &err);
    assert_string_equal(err.text, "");
    assert_int_equal(status, 1);
    assert_int_equal(got.link_type, link_type);
    assert_int_equal(got.wall_ns, wall_ns);
    assert_int_equal(got.bytes.len, strlen(text));
    assert_memory_equal(got.bytes.data, text, strlen(text));
}

static void interfaces_and_sections_may_differ(void **state)
{
    static struct file f;
    struct tc_capture_raw got;
    struct tc_error err = {0};
    section(&f, false);
    interface(&f, 101, 0, 0);
    interface(&f, 113, 9, 0);
    packet(&f, 1, 1700000000000000003, "nano");
    packet(&f, 0, 1700000000000001, "micro");
    block(&f, 5, (const uint32_t[]){0, 0, 0}, 3, ""); /* statistics */
    section(&f, true);
    interface(&f, 1, 0x80 | 20, -100);
    packet(&f, 0, (UINT64_C(1100) << 20) + (1 << 19), "halves");
    block(&f, 3, (const uint32_t[]){9}, 1, "simple");                   /* no time, truncated to the snap length */
    block(&f, 2, (const uint32_t[]){7, 0, 1100 << 20, 3, 3}, 5, "old"); /* interface 0, 7 drops */
    struct tc_capture_packets *packets = open_packets(&f);
    expect(packets, DLT_LINUX_SLL, 1700000000000000003, "nano");
    expect(packets, DLT_RAW, 1700000000000001000, "micro");
    expect(packets, DLT_EN10MB, UINT64_C(1000500000000), "halves");
    expect(packets, DLT_EN10MB, UINT64_C(1000500000000), "simpl");
    expect(packets, DLT_EN10MB, UINT64_C(1000000000000), "old");
    assert_int_equal(tc_capture_packets_next(packets, &got, &err), 0);
    assert_null(tc_capture_packets_damage(packets));
    tc_capture_packets_close(packets);
}

static void errors_name_the_cause(void **state)
{
    struct tc_capture_packets *packets;
    struct tc_capture_raw got;
    for (int i = 0; i < 5; i++) {
        static const char *const says[] = {"link type USB_LINUX", "interface that is not there", "impossible length",
                                           "a block is cut", "two lengths differ"};
        struct file f = {.len = 0};
        struct tc_error err = {0};
        section(&f, false);
        interface(&f, i == 0 ? 189 : 101, 0, 0);
        const size_t at = f.len;
        packet(&f, i == 1, 1, "text");
        f.bytes[at + 4] += i == 2 ? 1 : 0;
        f.len -= i == 3 ? 5 : 0;
        f.bytes[f.len - 4] += i == 4 ? 4 : 0;
        packets = open_packets(&f);
        assert_int_equal(tc_capture_packets_next(packets, &got, &err), TC_EMALFORMED);
        if (!strstr(err.text, says[i]))
            fail_msg("expected '%s' in '%s'", says[i], err.text);
        tc_capture_packets_close(packets);
    }
}

/* The probe before a run must not consume the pipe, since the run reads it. */
static void the_probe_does_not_read_pipes(void **state)
{
    char dir[] = "/tmp/tc-capture-XXXXXX", path[64];
    struct tc_error err = {0};
    assert_non_null(mkdtemp(dir));
    snprintf(path, sizeof path, "%s/pipe", dir);
    assert_int_equal(mkfifo(path, 0600), 0);
    assert_int_equal(tc_capture_probe(path, &err), 0);
    unlink(path);
    rmdir(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(members_are_decompressed_in_sequence),
        cmocka_unit_test(a_decompression_bomb_ends_at_the_limit),
        cmocka_unit_test(interfaces_and_sections_may_differ),
        cmocka_unit_test(errors_name_the_cause),
        cmocka_unit_test(the_probe_does_not_read_pipes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
