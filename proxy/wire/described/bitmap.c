/* Signers as a bitmap: in a number, in bytes, in a list of numbers or booleans, or in a text. All forms are read as a
 * row of words. */
#include "parts.h"
#include "proxy/base/nodeset.h"
#include "proxy/protocol/fields.h"

#define WORDS_MAX 1024

struct words {
    enum { FORM_NUMBER, FORM_BYTES, FORM_CHARACTERS, FORM_LIST } form;
    enum tc_field_type type;
    bool is_malformed;
    bool has_crosses; /* the characters are x and _ */
    uint32_t bits;    /* of a word */
    size_t count;
    uint64_t items[WORDS_MAX];
};

static void add_word(void *self, uint32_t element, const struct tc_field_value *value)
{
    struct words *w = self;
    uint64_t number = value->uint_value;
    w->type = value->type;
    w->is_malformed |= w->count == WORDS_MAX ||
                       (value->type != TC_FIELD_BOOL && value->type != TC_FIELD_INT && !tc_number_read(value, &number));
    if (!w->is_malformed)
        w->items[w->count++] = value->type == TC_FIELD_INT ? (uint64_t)value->int_value : number;
}

static int read_bytes(const struct tc_bitmap *bitmap, struct tc_slice bytes, struct tc_arena *arena, struct words *w)
{
    const int rc = bitmap->in_text ? tc_text_decode(bytes, bitmap->in_hex, arena, &bytes) : 0;
    w->form = w->type == TC_FIELD_STRING && !bitmap->in_text ? FORM_CHARACTERS : FORM_BYTES;
    w->bits = w->form == FORM_BYTES ? 8 : 1;
    if (rc != 0 || bytes.len > WORDS_MAX)
        return rc != 0 ? rc : TC_EMALFORMED;
    for (; w->count < bytes.len; w->count++) {
        const uint8_t c = bytes.data[w->count];
        if (w->form == FORM_CHARACTERS && c != '0' && c != '1' && c != 'x' && c != '_')
            return TC_EMALFORMED;
        w->has_crosses |= c > '1';
        w->items[w->count] = w->form == FORM_BYTES ? c : c == '1' || c == 'x';
    }
    return 0;
}

static int read_words(const struct tc_saying *says, const struct tc_parts *parts, struct tc_fields message,
                      struct tc_arena *arena, struct words *w)
{
    struct tc_path path = says->signers;
    struct tc_field_value value;
    memset(w, 0, offsetof(struct words, items));
    if (path.is_list || tc_path_has_list(&path, parts, message)) {
        path.steps[path.count - 1].element = TC_PATH_EVERY;
        tc_path_each(&path, parts, message, add_word, w);
        w->form = FORM_LIST;
        if (w->count == 0 && path.steps[path.count - 1].field)
            w->type = tc_fields_type_of(path.steps[path.count - 1].field);
        w->bits = w->type == TC_FIELD_BOOL ? 1 : says->bitmap.word_bits;
        return w->is_malformed ? TC_EMALFORMED : 0;
    }
    const int rc = tc_path_get(&path, parts, message, &value);
    if (rc != 0)
        return rc;
    w->type = value.type;
    if (value.type == TC_FIELD_BYTES || value.type == TC_FIELD_STRING)
        return read_bytes(&says->bitmap, value.bytes, arena, w);
    w->bits = 64;
    add_word(w, 0, &value);
    return w->is_malformed ? TC_EMALFORMED : 0;
}

/* The word and the bit of a replica, which the words must have. */
static size_t find_bit(const struct tc_bitmap *bitmap, const struct words *w, uint32_t node, uint64_t *mask)
{
    const uint32_t bit = node % w->bits;
    *mask = UINT64_C(1) << (bitmap->order == TC_BITS_MSB && w->form != FORM_NUMBER ? w->bits - 1 - bit : bit);
    return bitmap->order == TC_BITS_BIG ? w->count - 1 - node / w->bits : node / w->bits;
}

int tc_bitmap_read(const struct tc_saying *says, const struct tc_parts *parts, struct tc_fields message,
                   struct tc_arena *arena, struct tc_nodeset *signers)
{
    struct words w;
    uint64_t mask;
    const int rc = read_words(says, parts, message, arena, &w);
    *signers = (struct tc_nodeset){0};
    for (uint32_t node = 0; rc == 0 && node < TC_REPLICAS_MAX && node / w.bits < w.count; node++) {
        const size_t at = find_bit(&says->bitmap, &w, node, &mask);
        if (w.items[at] & mask)
            tc_nodeset_add(signers, node);
    }
    return rc;
}

static int write_bytes(const struct tc_saying *says, const struct tc_parts *parts, struct tc_fields message,
                       const struct words *w, struct tc_arena *arena)
{
    uint8_t bytes[WORDS_MAX];
    const char *const characters = w->has_crosses ? "_x" : "01";
    struct tc_field_value value = {.type = w->type, .bytes = {bytes, w->count}};
    struct tc_slice present = {NULL, 0};
    for (size_t i = 0; i < w->count; i++)
        bytes[i] = w->form == FORM_BYTES ? (uint8_t)w->items[i] : (uint8_t)characters[w->items[i]];
    (void)tc_path_get_bytes(&says->signers, parts, message, &present);
    const int rc =
        says->bitmap.in_text ? tc_text_encode_like(value.bytes, says->bitmap.in_hex, present, arena, &value.bytes) : 0;
    return rc != 0 ? rc : tc_path_set(&says->signers, parts, message, &value, arena);
}

int tc_bitmap_write(const struct tc_saying *says, const struct tc_parts *parts, struct tc_fields message,
                    const struct tc_nodeset *signers, struct tc_arena *arena)
{
    struct tc_path path = says->signers;
    struct words w;
    uint64_t mask;
    int rc = read_words(says, parts, message, arena, &w);
    if (rc != 0)
        return rc;
    for (uint32_t node = 0; node < TC_REPLICAS_MAX; node++)
        if (tc_nodeset_has(signers, node) && node / w.bits >= w.count)
            w.count = node / w.bits + 1;
    if (w.form == FORM_NUMBER && w.count > 1)
        return TC_EUSAGE;
    memset(w.items, 0, sizeof w.items);
    for (uint32_t node = 0; node < TC_REPLICAS_MAX; node++)
        if (tc_nodeset_has(signers, node)) {
            const size_t at = find_bit(&says->bitmap, &w, node, &mask);
            w.items[at] |= mask;
        }
    if (w.form == FORM_BYTES || w.form == FORM_CHARACTERS)
        return write_bytes(says, parts, message, &w, arena);
    for (uint32_t i = 0; i < w.count && rc == 0; i++) {
        const struct tc_field_value value = {
            .type = w.type, .uint_value = w.items[i], .int_value = (int64_t)w.items[i]};
        path.steps[path.count - 1].element = i;
        rc = tc_path_set(&path, parts, message, &value, arena);
    }
    return rc;
}
