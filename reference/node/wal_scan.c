/* Encodes and reads the bytes of the write-ahead log, without I/O. */
#include "proxy/base/bytes.h"
#include "wal.h"
#include "wal_format.h"

#include <sodium.h>
#include <string.h>

#define RECORD_MAGIC 0x52574354u /* "TCWR" */

static const uint8_t file_magic[8] = {'T', 'C', 'W', 'A', 'L', 0, 0, 1};

/* BLAKE2b-64 (the first half of a 128-bit one) over file number ‖ head ‖ bytes. */
static uint64_t compute_checksum(uint64_t number, const uint8_t *head, size_t head_len, struct tc_slice bytes)
{
    uint8_t key[8], hash[crypto_generichash_blake2b_BYTES_MIN];
    crypto_generichash_blake2b_state state;
    tc_store_le(key, 8, number);
    crypto_generichash_blake2b_init(&state, NULL, 0, sizeof hash);
    crypto_generichash_blake2b_update(&state, key, sizeof key);
    crypto_generichash_blake2b_update(&state, head, head_len);
    if (bytes.len)
        crypto_generichash_blake2b_update(&state, bytes.data, bytes.len);
    crypto_generichash_blake2b_final(&state, hash, sizeof hash);
    return tc_load_le(hash, 8);
}

void tc_wal_header_encode(uint64_t number, uint8_t header[static TC_WAL_HEADER_SIZE])
{
    struct tc_slice none = {NULL, 0};
    memcpy(header, file_magic, sizeof file_magic);
    tc_store_le(header + 8, 8, number);
    tc_store_le(header + 16, 8, compute_checksum(number, header, 16, none));
}

void tc_wal_record_encode(uint64_t number, uint64_t sequence, uint64_t durable, struct tc_slice record, uint8_t *out)
{
    memset(out, 0, tc_wal_record_size(record.len));
    tc_store_le(out, 4, RECORD_MAGIC);
    tc_store_le(out + 4, 4, (uint32_t)record.len);
    tc_store_le(out + 8, 8, sequence);
    tc_store_le(out + 16, 8, durable);
    tc_store_le(out + 24, 8, compute_checksum(number, out, 24, record));
    memcpy(out + TC_WAL_RECORD_HEADER, record.data, record.len);
}

struct record {
    uint64_t sequence, durable;
    struct tc_slice bytes;
};

/* Reads the record at `offset`. False: it is incomplete or corrupt. */
static bool read_record(struct tc_slice file, uint64_t offset, uint64_t number, struct record *record)
{
    if (file.len < TC_WAL_RECORD_HEADER || offset > file.len - TC_WAL_RECORD_HEADER)
        return false;
    const uint8_t *head = file.data + offset;
    uint32_t len = tc_load_le(head + 4, 4);
    if (tc_load_le(head, 4) != RECORD_MAGIC || len == 0 || len > TC_WAL_RECORD_MAX)
        return false;
    if (len > file.len - offset - TC_WAL_RECORD_HEADER)
        return false;
    record->bytes = (struct tc_slice){head + TC_WAL_RECORD_HEADER, len};
    record->sequence = tc_load_le(head + 8, 8);
    record->durable = tc_load_le(head + 16, 8);
    return tc_load_le(head + 24, 8) == compute_checksum(number, head, 24, record->bytes);
}

/* Searches for a later record that proves that record `missing` was synced. Returns its offset, or 0. */
static uint64_t find_later_record(struct tc_slice file, uint64_t offset, uint64_t number, uint64_t missing)
{
    struct record record;
    for (uint64_t at = offset; at + TC_WAL_RECORD_HEADER <= file.len; at += 8)
        if (read_record(file, at, number, &record) && record.durable > missing)
            return at;
    return 0;
}

static int check_header(struct tc_slice file, uint64_t number, struct tc_error *err)
{
    uint8_t header[TC_WAL_HEADER_SIZE];
    tc_wal_header_encode(number, header);
    if (file.len < sizeof header || memcmp(file.data, header, sizeof header) != 0)
        return tc_error_set(err, TC_EMALFORMED, "offset 0: expected the header of log file %llu",
                            (unsigned long long)number);
    return 0;
}

int tc_wal_scan(struct tc_slice file, uint64_t number, tc_wal_record_fn *each, void *self, struct tc_wal_end *end,
                struct tc_error *err)
{
    struct record record;
    int rc = check_header(file, number, err);
    if (rc < 0)
        return rc;
    *end = (struct tc_wal_end){.offset = TC_WAL_HEADER_SIZE};
    while (read_record(file, end->offset, number, &record) && record.sequence == end->records) {
        rc = each(self, record.bytes, err);
        if (rc < 0)
            return rc;
        end->offset += tc_wal_record_size(record.bytes.len);
        end->records++;
    }
    if (end->offset > file.len) /* the last record is complete, only its padding is missing */
        end->torn = true;
    else
        end->torn = end->offset < file.len && !sodium_is_zero(file.data + end->offset, file.len - end->offset);
    if (number > 1 && end->records == 0)
        return tc_error_set(err, TC_EMALFORMED, "offset %d: the snapshot that begins the file is corrupt",
                            TC_WAL_HEADER_SIZE);
    uint64_t later = end->torn ? find_later_record(file, end->offset, number, end->records) : 0;
    if (later)
        return tc_error_set(err, TC_EMALFORMED,
                            "offset %llu: record %llu is corrupt although it was synced, as the record at offset %llu "
                            "shows; restore the directory from a copy or start with an empty one",
                            (unsigned long long)end->offset, (unsigned long long)end->records,
                            (unsigned long long)later);
    return 0;
}
