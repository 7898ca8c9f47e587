/* The part of a run that is common to all worlds: cluster and keys, attack, engine, oracles. A world (live, simulation,
 * capture) opens a session, sends events to its engine and passes the engine's observations to feed.h.
 * Sessions with equal configurations and equal events give identical results. */
#ifndef TC_SESSION_H
#define TC_SESSION_H

#include "injectors/adversary/adversary.h"
#include "lua/host/config/scenario.h"
#include "oracles/judge/judge.h"
#include "oracles/metrics/metrics.h"
#include "proxy/engine/engine.h"

struct tc_session;

/* What differs between worlds. Each hook may be NULL. */
struct tc_session_hooks {
    /* Adds keys to the empty keyring, and voting powers that are known to session->cluster. */
    int (*keys)(void *self, struct tc_session *session, struct tc_error *err);
    /* May replace session->handler (NULL: no attack), for example by one that records its decisions. */
    int (*handler)(void *self, struct tc_session *session, struct tc_error *err);
    /* Changes the configuration, which is filled in for a simulated run. */
    void (*engine)(void *self, struct tc_engine_config *config);
    void (*judge)(void *self, struct tc_judge_config *config);
};

/* All pointers are borrowed until the session is closed. */
struct tc_session_config {
    const struct tc_scenario *scenario;
    const char *lua_dir;
    uint64_t seed, index; /* index: number of the run in its hunt */
    bool keyed_hash;      /* a keyed hash instead of Ed25519 signatures; simulation only */
    /* The attack: `handler`, else `strategy`, else the scenario's script; none if `idle`. A strategy may choose the
     * leaders of views, also for a handler that repeats its decisions. */
    const struct tc_handler *handler;
    const struct tc_adversary_class *strategy;
    struct tc_adversary_limits limits;
    bool idle;
    uint64_t bugs;              /* TC_BUG_BITs of every replica, in addition to the scenario's bug */
    struct tc_ledger *ledger;   /* the ledger of `handler`; NULL: the session's own */
    uint32_t properties;        /* only oracles of these properties: TC_PROPERTY_BITs; 0: all */
    uint64_t metrics_bucket_ns; /* width of the metrics' time slots; 0: no metrics */
    /* The run makes the claims of its attack, and is judged for each replica and client and for quiet after loss.
     * False (hunts, captures, recordings without claims): it claims safety, and what the scenario requires. */
    bool has_claims;
    bool unjudged;     /* no oracles */
    bool is_simulated; /* the run is opened by tc_watch_open */
    const struct tc_session_hooks *hooks;
    /* Receives each observation after the judge and the metrics, also those that the session derives. May be NULL. */
    void (*observed)(void *self, const struct tc_observation *observation);
    void *self;
};

enum tc_session_stage {
    TC_SESSION_IDLE = 0, /* before a run, and after tc_session_end */
    TC_SESSION_RUNNING,  /* it takes observations */
    TC_SESSION_FINISHED  /* it gives the verdict */
};

struct tc_session {
    char require[TC_CLAIM_NAMES_MAX + 8 * TC_NAME_MAX]; /* the names of the scenario and of its attack */
    enum tc_session_stage stage;
    struct tc_session_config config;
    const struct tc_protocol *protocol;
    struct tc_cluster cluster; /* with defaults for missing values */
    struct tc_protocol_env env;
    struct tc_keyring *keys;
    struct tc_powers *powers;                   /* NULL: every replica has one vote */
    char attack_path[TC_PATH_MAX];              /* the script's file; "": no script */
    const char *organisations[TC_REPLICAS_MAX]; /* for the script; they point into the scenario */
    const struct tc_layout *layout;             /* for the script; the hook `keys` may set it. Borrowed */
    struct tc_ledger own_ledger, *ledger;
    struct tc_script *script;
    struct tc_adversary *adversary;
    const struct tc_handler *handler; /* the engine calls it for decisions; NULL: no attack */
    struct tc_engine *engine;
    struct tc_judge *judge;
    struct tc_metrics *metrics;
    struct tc_signature_cost *signatures; /* NULL: they cost nothing. Stays like the metrics */
};

/* Prepares what all runs of one scenario share: protocol, cluster, an empty keyring. TC_EUSAGE: unknown protocol;
 * TC_ENOT_FOUND: the attack; TC_EMEMORY. Call tc_session_close in every case. */
int tc_session_open(struct tc_session *session, const struct tc_session_config *config, struct tc_error *err);

/* Begins a run: keys, ledger, attack, engine, judge, metrics. session->config may be changed between runs. Errors of
 * the hooks and of tc_script_load; TC_EMEMORY. */
int tc_session_begin(struct tc_session *session, struct tc_error *err);

/* Ends the run: frees attack and engine. Judge and metrics stay until the next run begins. */
void tc_session_end(struct tc_session *session);
void tc_session_close(struct tc_session *session);

/* The hook `keys` for a simulated cluster: derives the keys of all nodes from the seed. */
int tc_session_derive_keys(void *self, struct tc_session *session, struct tc_error *err);

/* Checks the names that the run requires or waives, once its script is loaded. TC_EUSAGE: one cannot be meant. */
int tc_session_check_claim_names(const struct tc_session *session, struct tc_error *err);

/* The configuration of the session's strategy for the present run. */
struct tc_adversary_config tc_session_adversary_config(const struct tc_session *session);

/* Loads the scenario's script again; the caller frees it. Errors as tc_script_load. */
int tc_session_script(struct tc_session *session, struct tc_script **out, struct tc_error *err);

/* The status that the scenario's `expect.verdict` requires. */
enum tc_status tc_session_expected(const struct tc_scenario *scenario);

#endif
