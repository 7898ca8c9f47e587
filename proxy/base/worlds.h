/* The table of worlds. A world is what drives the engine: sockets, the simulation, a capture.
 *
 * Code outside this table asks for a capability, or calls the world's functions (struct tc_run_world in
 * proxy/run/world.h). It may choose a world, as a command chooses its default, but it compares no world's name or
 * identity; tests/tidy/worlds checks that. */
#ifndef TC_WORLDS_H
#define TC_WORLDS_H

#include <stdbool.h>

struct tc_world {
    const char *name;     /* in --world, suites, result.json and decisions.jsonl */
    const char *label;    /* in lists of runs */
    const char *measured; /* completes the sentence "Measured …" above a report's plots */
    /* It delivers messages, so an attack acts on them and a run has a seed. Else it only observes. */
    bool can_attack;
    /* The nodes are real programs that exchange packets: the cluster file describes them, and may be wrong. */
    bool has_wire;
    /* turncoat starts the nodes' processes or attaches to them, carries their connections and can query them. */
    bool has_processes;
    /* The load of the machine changes no time that a run measures, so runs may take place side by side. */
    bool has_virtual_time;
    bool can_repeat;     /* a seed, or decisions.jsonl, repeats a run to the byte */
    bool has_models;     /* the scenario's `network`, `disk` and `clocks` apply */
    bool has_keyed_hash; /* the nodes can sign with a keyed hash in place of Ed25519 */
    /* It owns the machines of real programs (machine.h): attacks can change them, and the time that a program computes
     * is a model's, which says nothing about the program. */
    bool has_machines;
};

/* ROW(name, can_attack as 0 or 1, help for --world, other fields of struct tc_world). The functions of the world NAME
 * are tc_run_NAME_world. Worlds that can attack are the choices of --world and of a suite's `world`. */
/* clang-format off */
#define TC_WORLDS(ROW)                                                                                                 \
    ROW(live, 1, "real processes (default of run)",                                                                    \
        .label = "live", .measured = "by the proxy, from the messages and the replicas' own reports",                  \
        .has_wire = true, .has_processes = true)                                                                       \
    ROW(virtual, 1, "the same processes in virtual time, repeats to the byte",                                         \
        .label = "virtual", .measured = "in virtual time, by timers, links and a model of the processors",              \
        .has_wire = true, .has_processes = true, .has_virtual_time = true, .can_repeat = true, .has_machines = true)   \
    ROW(sim, 1, "simulated, repeats to the byte (default of replay)",                                                  \
        .label = "simulated", .measured = "in virtual time, from the messages and the replicas' executions",           \
        .has_virtual_time = true, .can_repeat = true, .has_models = true, .has_keyed_hash = true)                      \
    ROW(capture, 0, "",                                                                                                \
        .label = "capture", .measured = "from the packets of the capture and, where given, from recorded observations",\
        .has_wire = true)
/* clang-format on */

#define TC_WORLD_INDEX(name, ...) TC_WORLD_INDEX_##name,
enum { TC_WORLDS(TC_WORLD_INDEX) TC_WORLD_COUNT };

extern const struct tc_world tc_worlds[TC_WORLD_COUNT];

/* The row of a world, for code that chooses one: TC_WORLD(live). */
#define TC_WORLD(name) (&tc_worlds[TC_WORLD_INDEX_##name])

/* Constant texts for the option --world: "live|sim", and "live: real processes …; sim: …; ". */
#define TC_WORLD_IF_0(text)
#define TC_WORLD_IF_1(text)                             text
#define TC_WORLD_CHOICE(name, can_attack, ...)          TC_WORLD_IF_##can_attack("|" #name)
#define TC_WORLD_HELP_PART(name, can_attack, help, ...) TC_WORLD_IF_##can_attack(#name ": " help "; ")
#define TC_WORLD_CHOICES                                (&TC_WORLDS(TC_WORLD_CHOICE)[1])
#define TC_WORLD_HELP                                   TC_WORLDS(TC_WORLD_HELP_PART)

struct tc_error;

/* Sets *world to the row that the value of --world names. TC_EUSAGE: no world that can attack has this name; the error
 * lists those that can, and *world is unchanged. */
int tc_world_parse(const char *name, const struct tc_world **world, struct tc_error *err);

/* The row for the name in a stored run; never NULL. A name that this version does not know gives a row outside of
 * tc_worlds, with the name "" and no capability but `can_attack`. */
const struct tc_world *tc_world_of(const char *name);

/* Whether a result from one world also holds in the other. */
bool tc_world_is_same(const struct tc_world *one, const struct tc_world *other);

/* The label for the name in a stored run; `name` itself if this version does not know it. */
const char *tc_world_label(const char *name);

#endif
