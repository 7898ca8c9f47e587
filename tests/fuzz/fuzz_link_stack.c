/* The frames that a script can hand to a link with names, and the compression of messages. The first byte chooses the
 * format. What is forwarded unchanged must arrive as it came. */
#include "proxy/wire/link/layer.h"
#include "proxy/wire/schema/compression.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int receive_message(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    return tc_layer_up(l, side, &(struct tc_piece){.flags = TC_PIECE_MESSAGE, .payload = piece->payload});
}

static const struct tc_layer_class messages = {.name = "messages",
                                               .role = TC_LAYER_MESSAGES,
                                               .size = sizeof(struct tc_layer),
                                               .has_names = true,
                                               .receive = receive_message};

static void require_same(const struct tc_bytes *found, struct tc_slice expected)
{
    if (found->len != expected.len || memcmp(found->data, expected.data, expected.len) != 0)
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const formats[] = {"snappy", "lz4-sized", "zstd"};
    const struct tc_transport_class *class = &tc_link_transport;
    struct tc_transport_io io = {0};
    struct tc_piece piece;
    if (size < 2)
        return 0;
    const struct tc_slice input = {data + 1, size - 1};
    const struct tc_link link = {.layers = {&messages, &tc_compression_layer},
                                 .layer_count = 2,
                                 .compression = tc_compression_find(formats[data[0] % 3])};
    struct tc_transport *t = class->create(&(struct tc_transport_config){.nodes = {0, 1}, .link = &link});
    if (!t || class->start(t, &io, NULL) || class->receive(t, 0, input, &io, NULL) ||
        class->send(t, 1, tc_bytes_slice(&io.frames[0])) || class->flush(t, &io))
        abort();
    require_same(&io.wire[1], input);
    (void)class->send(t, 0, input);
    class->drop(t, 1, input);
    if (tc_piece_read(input, &piece) == 0 && tc_piece_append(&piece, &io.frames[1]) == 0)
        require_same(&io.frames[1], input);
    class->destroy(t);
    for (unsigned side = 0; side < 2; side++) {
        tc_bytes_free(&io.wire[side]);
        tc_bytes_free(&io.frames[side]);
    }
    return 0;
}
