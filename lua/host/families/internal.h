/* Shared by the files that run families. */
#ifndef TC_FAMILY_INTERNAL_H
#define TC_FAMILY_INTERNAL_H

#include "family.h"
#include "oracles/facts/oracles.h"

#define TC_FAMILIES_MAX 8 /* of one protocol; read.lua has the same limits */
#define TC_REPLACED_MAX 32

struct tc_family_run;

struct tc_family {
    struct tc_families *all;
    const char *name;
    int start;                     /* registry reference: the function that begins a run */
    struct tc_family_run *newest;  /* to which the oracles of the judge that is being made attach; NULL: none */
    struct tc_family_run *running; /* whose handler is being called; NULL: none */
};

struct tc_family_oracle {
    struct tc_oracle_class class; /* first */
    struct tc_family *family;
    const char *unit;
};

struct tc_families {
    struct tc_family_owner owner;
    struct tc_family families[TC_FAMILIES_MAX];
    struct tc_family_oracle oracles[TC_OWN_ORACLES_MAX];
    struct tc_unjudged replaced[TC_REPLACED_MAX + 1];
    struct tc_own_oracles own;
    const char *words;
};

/* A family in one run, shared by its oracles. */
struct tc_family_run {
    struct tc_family *family;
    const struct tc_oracle_env *env;
    const struct tc_oracle *receiver; /* the one of its oracles that passes observations on */
    uint32_t references;
    int state;         /* registry reference: what `start` returned */
    uint32_t handlers; /* bit set of those that the family has */
    uint64_t now_ns;
    bool is_finished;
    char failure[320]; /* why it stopped judging; "": it did not */
    struct tc_measure measures[TC_OWN_MEASURES_MAX];
    size_t measure_count;
};

/* oracle.c: the functions of every oracle of a family. */
extern const struct tc_oracle_class tc_family_class;

/* context.c: pushes the table o, with its functions that are written in C. */
void tc_family_push_context(lua_State *L, struct tc_family_run *run);

#endif
