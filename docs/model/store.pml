/*
 * A store that is its own lock node, and the move of its locks to lock nodes.
 *
 * A clients each take one lock, at any moment. The store may go back to any earlier state or lose everything, as after
 * a restart, a failover or FLUSHALL. Time passes in ticks, and a lease lasts TTL of them. The lock nodes are one
 * reliable counter here; holdfast.pml checks them.
 *
 *   A      acquisitions             LOSSES  how often the store loses data
 *   MOVE   an operator moves the locks once
 *
 * It assumes that the store's clock never goes back, also from one server to the next, that it runs as fast as the
 * holders' clocks, and that it counts faster than tokens do. It also assumes that a replaced server grants nothing.
 *
 * Rules that can be taken away: NO_WAIT; FROM_START (the wait counts from the server's start, as for a lock node);
 * NO_CLOCK (the floor is the stored mark); TRUST_DATA (a stored vote counts on any server); ANY_NODES (the store's
 * choice is not checked); MOVE_NO_WAIT; MOVE_NO_FLOOR; MOVE_UNCHECKED (the move ends although the store forgot it).
 * BEHIND breaks an assumption: the next server's clock is behind.
 *
 *   monotone   every token is larger than all before it
 *   exclusive  no lock is granted while an earlier lease is valid
 */
#ifndef A
#define A 3
#endif
#ifndef LOSSES
#define LOSSES 1
#endif
#define TTL 2
#define END 9
#define NEVER 255
/* The clock counts faster than all clients can take tokens. */
#define CLOCK ((now - behind) * (A + 1))

mtype = { open, own, moving, nodes };

byte now, behind, taken, losses;
/* The store's data, and an earlier state of them. `voter` is the term of the server that may vote. */
mtype choice = open, keptChoice = open;
byte voter = NEVER, counter, heldUntil, since = NEVER;
byte keptVoter = NEVER, keptCounter, keptHeldUntil;
/* The lock nodes. */
byte nodeCounter, nodeHeldUntil;
/* What really happened. */
byte lastToken, validUntil;
bool monotone = true, exclusive = true;

#ifdef TRUST_DATA
#define VOTES (voter != NEVER)
#else
#define VOTES (voter == losses)
#endif
#ifdef NO_WAIT
#define HAS_WAITED true
#elif defined(FROM_START)
#define HAS_WAITED (now >= TTL)
#else
#define HAS_WAITED (since != NEVER && now >= since + TTL)
#endif
#ifdef ANY_NODES
#define MAY_USE_NODES true
#else
#define MAY_USE_NODES (choice == nodes)
#endif

inline grant(count, until) {
    taken++; count++; until = now + TTL;
    printf("MSC: at %d a client gets the token %d\n", now, count);
    exclusive = now >= validUntil;
    assert(exclusive);
    monotone = count > lastToken;
    assert(monotone);
    lastToken = count; validUntil = until
}

active proctype System() {
end:
    do
    :: atomic { now < END -> now++ }
    :: atomic {
           !VOTES && since == NEVER && (choice == open || choice == own) ->
           since = now;
           printf("MSC: at %d a client sees that the store may have lost data\n", now)
       }
    :: atomic {
           !VOTES && HAS_WAITED && (choice == open || choice == own) ->
#ifndef NO_CLOCK
           counter = (CLOCK > counter -> CLOCK : counter);
#endif
           choice = own; voter = losses; since = NEVER;
           printf("MSC: at %d the store is admitted above %d\n", now, counter)
       }
    :: atomic { taken < A && VOTES && now >= heldUntil -> grant(counter, heldUntil) }
    :: atomic { taken < A && MAY_USE_NODES && now >= nodeHeldUntil -> grant(nodeCounter, nodeHeldUntil) }
    :: atomic {
           losses < LOSSES -> keptChoice = choice; keptVoter = voter; keptCounter = counter; keptHeldUntil = heldUntil
       }
    /* A store that forgets a finished move is one whose lock nodes must register again, which is not modelled. */
    :: atomic {
           losses < LOSSES && choice != nodes ->
           losses++; choice = keptChoice; voter = keptVoter; counter = keptCounter; heldUntil = keptHeldUntil;
           since = NEVER;
#ifdef BEHIND
           behind = now;
#endif
           printf("MSC: at %d the store goes back to the counter %d\n", now, counter)
       }
    od
}

#ifdef MOVE
active proctype Operator() {
    byte began, floor;
    atomic {
        choice = moving; voter = NEVER; began = now; floor = counter;
        printf("MSC: at %d the move begins\n", now)
    }
#ifndef MOVE_NO_WAIT
end_wait:
    now >= began + TTL;
#endif
#ifndef MOVE_NO_FLOOR
    atomic { nodeCounter = (CLOCK > floor -> CLOCK : floor) }
#endif
    atomic {
        if
#ifndef MOVE_UNCHECKED
        :: choice != moving -> printf("MSC: the store has forgotten the move\n")
#endif
        :: else -> choice = nodes; voter = NEVER; printf("MSC: at %d the move ends\n", now)
        fi
    }
}
#endif
