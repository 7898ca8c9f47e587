#include "words.h"

#include "oracles/facts/text.h"
#include "proxy/protocol/protocol.h"

const struct tc_protocol *tc_words_protocol(const json_t *result)
{
    return tc_protocol_find(tc_json_string(result, "protocol"));
}

void tc_words_add(struct tc_buf *out, const struct tc_protocol *protocol, const char *text)
{
    char words[1024];
    struct tc_text t = tc_text_begin(words, sizeof words);
    tc_text_words(&t, protocol, text);
    tc_buf_add(out, words);
}
