#include "named.h"

#include "proxy/wire/link/piece.h"

/* How well the pattern fits the name; 0: not at all. */
static size_t rate_pattern(const char *pattern, struct tc_slice name)
{
    const char *at = pattern, *star = NULL;
    size_t i = 0, resumed = 0;
    while (i < name.len) {
        if (*at == '*') {
            star = at++;
            resumed = i;
        } else if (*at && (uint8_t)*at == name.data[i]) {
            at++;
            i++;
        } else if (star) {
            at = star + 1;
            i = ++resumed;
        } else {
            return 0;
        }
    }
    if (at[strspn(at, "*")])
        return 0;
    return star || *at ? strlen(pattern) : SIZE_MAX;
}

const struct tc_typed_message *tc_named_find_type(const struct tc_description *d, struct tc_slice name)
{
    const struct tc_typed_message *best = NULL;
    size_t best_rate = 0;
    for (uint32_t i = 0; i < d->named_count; i++) {
        const size_t rate = rate_pattern(d->named[i].key, name);
        if (rate > best_rate) {
            best = &d->named[i];
            best_rate = rate;
        }
    }
    return best;
}

/* A row that does not decode competes with the name's entry of `types`, which has the rate `typed`; 0: none. */
static uint32_t find_row(const struct tc_description *d, struct tc_slice name, size_t typed)
{
    uint32_t best = 0;
    size_t best_rate = 0;
    for (uint32_t i = 0; i < d->says_count; i++) {
        const struct tc_saying *says = &d->says[i];
        const size_t rate = says->is_named ? rate_pattern(says->key, name) : 0;
        if (rate > best_rate && (says->is_undecoded ? rate > typed : typed > 0)) {
            best = i + 1;
            best_rate = rate;
        }
    }
    return best;
}

int tc_named_open(const struct tc_description *d, struct tc_parts *parts)
{
    struct tc_piece piece;
    if (tc_piece_read(parts->frame, &piece))
        return TC_EMALFORMED;
    parts->call.path = piece.name;
    parts->payload = parts->plain = piece.payload;
    parts->named = piece.flags & TC_PIECE_MESSAGE ? tc_named_find_type(d, piece.name) : NULL;
    parts->row = find_row(d, piece.name, parts->named ? rate_pattern(parts->named->key, piece.name) : 0);
    if (parts->row > 0 && d->says[parts->row - 1].is_undecoded)
        parts->named = NULL;
    return 0;
}

int tc_named_close(const struct tc_parts *parts, struct tc_slice payload, struct tc_arena *arena,
                   struct tc_slice *frame)
{
    struct tc_piece piece = {.flags = TC_PIECE_MESSAGE};
    (void)tc_piece_read(parts->frame, &piece); /* a message that is built has no frame yet */
    piece.name = parts->call.path;
    piece.payload = payload;
    const size_t size = tc_piece_size(&piece);
    uint8_t *bytes = size > 0 ? tc_arena_alloc(arena, size) : NULL;
    if (!bytes)
        return TC_ELIMIT;
    tc_piece_write(&piece, bytes);
    *frame = (struct tc_slice){bytes, size};
    return 0;
}

bool tc_named_is_plumbing(struct tc_slice name)
{
    static const char *const patterns[] = {"gossipsub/i*", "/ipfs/id/*",        "/ipfs/ping/*",  "/p2p/id/*",
                                           "*/kad/*",      "/libp2p/autonat/*", TC_PIECE_DIALLER};
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        if (rate_pattern(patterns[i], name) > 0)
            return true;
    return false;
}

/* A frame takes the stream of the one that it replaces, if both have the same name. Else the link chooses one. */
static void fit_frame(const struct tc_protocol *self, struct tc_slice replaced, uint8_t *frame, size_t len)
{
    struct tc_piece old, piece;
    if (tc_piece_read((struct tc_slice){frame, len}, &piece))
        return;
    const bool is_alike = tc_piece_read(replaced, &old) == 0 && tc_slices_equal(old.name, piece.name);
    tc_piece_set_stream(frame, is_alike ? old.stream : 0);
}

static size_t measure_head(const struct tc_protocol *self, struct tc_slice frame)
{
    struct tc_piece piece;
    return tc_piece_read(frame, &piece) == 0 ? frame.len - piece.payload.len : 0;
}

static struct tc_slice get_name(const struct tc_protocol *self, struct tc_slice frame)
{
    struct tc_piece piece;
    return tc_piece_read(frame, &piece) == 0 ? piece.name : (struct tc_slice){0};
}

static int read_dialler(const struct tc_protocol *self, const struct tc_message *m, uint16_t *node)
{
    struct tc_piece piece;
    return tc_piece_read(m->frame, &piece) == 0 && tc_piece_read_dialler(&piece, node) ? 0 : TC_EMALFORMED;
}

static int64_t measure_frame(const struct tc_protocol *self, struct tc_slice in)
{
    return tc_piece_frame(in);
}

void tc_named_set_functions(struct tc_protocol *protocol)
{
    protocol->frame = measure_frame;
    protocol->fit = fit_frame;
    protocol->head = measure_head;
    protocol->stream = tc_piece_stream;
    protocol->path = get_name;
    protocol->hello = read_dialler;
}
