/* The part of STROBE-128/1600 that Merlin uses. */
#include "transcript.h"
#include "proxy/wire/keys/keccak.h"

#include <string.h>

#define RATE         166 /* rate of the sponge in bytes: 200 - 2·16 - 2 */
#define FLAG_META_AD 0x12
#define FLAG_AD      0x02
#define FLAG_PRF     0x07
#define FLAG_NEEDS_F 0x24 /* operations that start a new block */

static void add_byte(struct tc_transcript *t, unsigned at, uint8_t byte)
{
    t->lanes[at / 8] ^= (uint64_t)byte << at % 8 * 8;
}

static void run_f(struct tc_transcript *t)
{
    add_byte(t, t->pos, t->pos_begin);
    add_byte(t, t->pos + 1u, 0x04);
    add_byte(t, RATE + 1, 0x80);
    tc_keccak_permute(t->lanes);
    t->pos = 0;
    t->pos_begin = 0;
}

static void absorb(struct tc_transcript *t, const uint8_t *bytes, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        add_byte(t, t->pos, bytes[i]);
        if (++t->pos == RATE)
            run_f(t);
    }
}

static void begin_operation(struct tc_transcript *t, uint8_t flags)
{
    const uint8_t head[2] = {t->pos_begin, flags};
    t->pos_begin = (uint8_t)(t->pos + 1);
    absorb(t, head, sizeof head);
    if ((flags & FLAG_NEEDS_F) && t->pos != 0)
        run_f(t);
}

/* One meta-AD operation over the label and the length of the following operation. */
static void write_label(struct tc_transcript *t, const char *label, uint32_t len)
{
    const uint8_t le[4] = {(uint8_t)len, (uint8_t)(len >> 8), (uint8_t)(len >> 16), (uint8_t)(len >> 24)};
    begin_operation(t, FLAG_META_AD);
    absorb(t, (const uint8_t *)label, strlen(label));
    absorb(t, le, sizeof le);
}

void tc_transcript_append(struct tc_transcript *t, const char *label, struct tc_slice bytes)
{
    write_label(t, label, (uint32_t)bytes.len);
    begin_operation(t, FLAG_AD);
    absorb(t, bytes.data, bytes.len);
}

void tc_transcript_challenge(struct tc_transcript *t, const char *label, uint8_t *out, uint32_t len)
{
    write_label(t, label, len);
    begin_operation(t, FLAG_PRF);
    for (uint32_t i = 0; i < len; i++) {
        const unsigned at = t->pos;
        out[i] = (uint8_t)(t->lanes[at / 8] >> at % 8 * 8);
        add_byte(t, at, out[i]); /* PRF replaces the output bytes of the state with zeros */
        if (++t->pos == RATE)
            run_f(t);
    }
}

void tc_transcript_init(struct tc_transcript *t, const char *label)
{
    static const uint8_t head[] = {0x01, RATE + 2, 0x01, 0x00, 0x01, 0x60, 'S', 'T', 'R',
                                   'O',  'B',      'E',  'v',  '1',  '.',  '0', '.', '2'};
    static const char merlin[] = "Merlin v1.0";
    *t = (struct tc_transcript){0};
    for (unsigned i = 0; i < sizeof head; i++)
        add_byte(t, i, head[i]);
    tc_keccak_permute(t->lanes);
    begin_operation(t, FLAG_META_AD);
    absorb(t, (const uint8_t *)merlin, sizeof merlin - 1);
    tc_transcript_append(t, "dom-sep", (struct tc_slice){(const uint8_t *)label, strlen(label)});
}
