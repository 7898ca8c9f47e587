#include "address.h"
#include "proxy/base/bytes.h"

#include <stdio.h>
#include <string.h>

bool tc_cometbft_address_read(struct tc_slice text, const char *host, char *out, size_t size)
{
    text = tc_slice_trim(text);
    const uint8_t *scheme = text.len ? memmem(text.data, text.len, "://", 3) : NULL;
    if (scheme && !tc_slice_is((struct tc_slice){text.data, (size_t)(scheme - text.data)}, "tcp"))
        return false;
    if (scheme)
        text = tc_slice_after(text, sizeof "tcp://" - 1);
    const uint8_t *colon = text.len ? memrchr(text.data, ':', text.len) : NULL;
    if (!colon || colon + 1 == text.data + text.len)
        return false;
    const struct tc_slice named = {text.data, (size_t)(colon - text.data)};
    const struct tc_slice port = tc_slice_after(text, named.len);
    const bool is_any = tc_slice_is(named, "") || tc_slice_is(named, "0.0.0.0") || tc_slice_is(named, "[::]");
    const int len = snprintf(out, size, "%.*s%.*s", is_any ? (int)strlen(host) : (int)named.len,
                             is_any ? host : (const char *)named.data, (int)port.len, (const char *)port.data);
    return len > 0 && (size_t)len < size;
}

bool tc_cometbft_address_find(struct tc_slice list, const char *id, char *out, size_t size)
{
    while (list.len > 0) {
        const struct tc_slice peer = tc_slice_trim(tc_slice_cut(&list, ','));
        const uint8_t *at = peer.len ? memchr(peer.data, '@', peer.len) : NULL;
        if (at) {
            const size_t before = (size_t)(at - peer.data);
            const uint8_t *slash = memrchr(peer.data, '/', before); /* tcp://id@host:port will do */
            const size_t begin = slash ? (size_t)(slash + 1 - peer.data) : 0;
            if (!id ||
                (before - begin == strlen(id) && strncasecmp((const char *)peer.data + begin, id, before - begin) == 0))
                return tc_cometbft_address_read(tc_slice_after(peer, before + 1), "", out, size);
        }
    }
    return false;
}
