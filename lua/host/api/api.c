#include "api.h"

#include <assert.h>

const struct tc_api_row tc_api_rows[] = {
#define TC_API(scope, name, signature, gives, text) {TC_API_##scope, name, signature, gives, text},
#include "api.def"
    {TC_API_SCOPE_COUNT, NULL, NULL, NULL, NULL}};

const char *tc_api_scope_title(enum tc_api_scope scope)
{
    static const char *const titles[TC_API_SCOPE_COUNT] = {
        [TC_API_ATTACK] = "an attack file: return attack \"name\" { … }",
        [TC_API_HANDLER] = "handlers that an attack can define (c is the context, and a holds the arguments)",
        [TC_API_VERDICT] =
            "actions that on_message and on_hear return (the report shows the first 1000 bytes of the text `why`)",
        [TC_API_CONTEXT] = "the context c",
        [TC_API_PATTERN] = "a pattern, such as { \"commit\", view = 0 } (its first entry names messages or events)",
        [TC_API_MATCH] = "the match that c:given and c:must return (reading a missing property is an error)",
        [TC_API_MESSAGE] = "a message m (reading a missing field is an error, so check with m:has(name))",
        [TC_API_EVENT] = "the event e that on_decide, on_view and on_write receive",
        [TC_API_PROBE] = "a probe file, for 'turncoat probe': return probe \"name\" { … }",
        [TC_API_QUESTION] = "a question of a probe",
        [TC_API_SCENARIO] = "a scenario file: return scenario \"name\" { … }",
        [TC_API_CLUSTER] = "a cluster file: return cluster { … } or reference { … }",
        [TC_API_REPLICA] = "an entry of `replicas` in a cluster file",
        [TC_API_TLS] = "`tls` of a replica or of the load (paths are relative to the cluster file)",
        [TC_API_LOAD] = "`load` in a scenario or a reference cluster",
        [TC_API_SIGNATURES] =
            "`signatures` in a cluster or a scenario (models what signatures cost, and changes no message)",
        [TC_API_LINKS] = "`links` in a cluster (live or simulated), and `network` in a scenario",
        [TC_API_NETWORK] = "further keys of `network` in a scenario (simulation only)",
        [TC_API_REGIONS] = "regions { … }, which sets the latencies between regions",
        [TC_API_DISK] = "`disk` in a scenario (simulation only)",
        [TC_API_CLOCK] = "an entry of `clocks` in a scenario (simulation only)",
        [TC_API_SWEEP] = "`sweep` in a scenario (all keys except the last three are also options of 'turncoat sweep')",
        [TC_API_SUITE] = "a suite file, for 'turncoat gate': return suite \"name\" { … }",
        [TC_API_ENTRY] =
            "an entry of `scenarios` in a suite (set these keys on the suite itself to give all entries a default)",
        [TC_API_KNOWN] = "the file of a known finding: finding { … }",
        [TC_API_QUARANTINE] = "an entry of a quarantine file: return quarantine { { … }, … }",
        [TC_API_PROTOCOL] = "a protocol file: return protocol \"name\" { … }",
        [TC_API_SAYING] = "an entry of `says` in a protocol file: propose { … }, vote(\"prepare\", { … }), …",
        [TC_API_SIGN] =
            "sign: ed25519 { … }, ecdsa(\"P-256\", \"sha256\", { … }), rsa { … }, hmac { … } or adapter { … }",
        [TC_API_STACK] = "link of a protocol: rlpx { … }, libp2p { … } or stack { … }",
        [TC_API_FORK] = "protocol with extends = \"cometbft\"",
        [TC_API_FORK_MESSAGE] = "an entry of `messages` in such a protocol",
        [TC_API_FRAME] =
            "frame of a protocol: length { … }, varint { … }, delimited \"\\n\", connection { }, custom { … }",
        [TC_API_COMPUTE] = "helpers for the functions f(m, c) of a protocol file (m holds the message's fields)",
        [TC_API_RULES] = "rules of a protocol, and c.rules of a script",
        [TC_API_PREMISE] =
            "a precondition in `rules` (X is a voting phase, \"view_change\", \"new_view\" or \"anything\")",
        [TC_API_MODEL] =
            "a model: return model \"name\" { … } (it also takes the keys of a protocol file that describe messages)",
        [TC_API_NODE] = "a replica or client r of a model",
        [TC_API_GLOBAL] = "other globals"};
    return scope < TC_API_SCOPE_COUNT ? titles[scope] : "";
}

size_t tc_api_names(enum tc_api_scope scope, const char **names, size_t max)
{
    size_t count = 0;
    for (const struct tc_api_row *row = tc_api_rows; row->name; row++) {
        if (row->scope != scope)
            continue;
        assert(!names || count < max);
        if (names)
            names[count] = row->name;
        count++;
    }
    return count;
}
