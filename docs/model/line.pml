/* The line of waiters. Each of A clients wants its names once: it makes an attempt without a ticket, draws a rank from
 * a majority, stores its ticket node by node, and attempts again whenever a majority would grant.
 *
 * Tokens are not part of this model. A line only makes a node refuse a grant, and in the other models any request may
 * be lost. Waking is not part of it either, because a waiter also asks by itself.
 *
 *   fifo       nobody gets a name before a waiter whose ticket a majority stored before it began, unless both read
 *   progress   the clients never come to a standstill while one of them waits that reaches a majority
 *   exclusive  two clients never hold a name at the same time, unless both read
 *
 * What happens:
 *   SEVERAL    client 0 wants name 1, client 1 both names, client 2 name 2
 *   NESTED     the same, and client 2 holds name 1 until it has had name 2
 *   READERS    all but client 1 are readers
 *   DOWN       a node stops for good
 *   LEAVES     client 0 dies or gives up at any moment; its tickets and grants then end, node by node
 *   PAUSES     client 0 stands still, so that its ticket ends at a node, and is stored again later
 *   CUT        from some moment on client 0 reaches only one node
 *   OLD        client 0 is of a version without lines
 *
 * Rules that are left out:
 *   BY_ARRIVAL    each node orders tickets as they arrive there
 *   DRAW_ONE      the rank comes from one node
 *   DRAW_FIRST    the rank of several names comes from the line of the first
 *   NO_CHECK      an attempt without a ticket ignores the line
 *   DROP_AT_GRANT a node drops a ticket when it grants, although the attempt may fail
 *   NO_END        tickets never end
 *   STAY_CUT      a waiter that reaches no majority keeps renewing its ticket
 *   NO_STEP_BACK  a waiter for several names never gives up its rank
 */
#define PER_NODE OF_BOTH(line) IN_SETS(asked) IN_SETS(granted) IN_SET(down) IN_SET(cut)

#define IDLE 0
#define ATTEMPTS 1
#define DRAWS 2
#define WAITS 3
#define HOLDS 4
#define GONE 5

byte line[15];    /* the rank of a client's ticket at a node; 0 for none */
byte asked[3];    /* the nodes that have answered in the present round */
byte granted[3];  /* the nodes that hold a client's names for it */
byte phase[3];
byte rank[3];
byte earlier[3];  /* the clients that stood in line when this one began */
byte down;
byte cut;         /* the nodes that client 0 does not reach */
bit hasPaused;
bit fifo = 1, progress = 1, exclusive = 1;
hidden byte b, k, top;

#include "common.pml"

#if defined(SEVERAL) || defined(NESTED)
#define WANTS(a) ((a) == 0 -> 1 : ((a) == 1 -> 3 : 2))
#else
#define WANTS(a) 1
#endif
#ifdef READERS
#define READS(a) ((a) != 1)
#else
#define READS(a) 0
#endif
#ifdef NESTED
#define IS_PINNED(a) ((WANTS(a) & 1) && phase[2] != GONE)
#else
#define IS_PINNED(a) 0
#endif
#ifdef OLD
#define IS_OLD(a) ((a) == 0)
#else
#define IS_OLD(a) 0
#endif
#ifdef NO_CHECK
#define IGNORES_LINE(a) (IS_OLD(a) || rank[a] == 0)
#else
#define IGNORES_LINE(a) IS_OLD(a)
#endif
#ifdef DRAW_ONE
#define ENOUGH 1
#else
#define ENOUGH Q
#endif
#ifdef DRAW_FIRST
#define DRAWN_FROM(a) (WANTS(a) == 3 -> 1 : WANTS(a))
#else
#define DRAWN_FROM(a) WANTS(a)
#endif

#define TICKET(a, i) line[(a) * N + (i)]
#define CONFLICT(a, c) ((a) != (c) && (WANTS(a) & WANTS(c)) && !(READS(a) && READS(c)))
#define REACHES(a, i) (!BIT(down, i) && !((a) == 0 && BIT(cut, i)))
#define IS_HEARD(a) (SIZE(SET(REACHES, a)) >= Q)
/* A ticket that a node does not have comes last there. Equal ranks are ordered by the client. */
#define IS_BEFORE(c, a, i) (TICKET(c, i) && \
    (!TICKET(a, i) || TICKET(c, i) < TICKET(a, i) || TICKET(c, i) == TICKET(a, i) && (c) < (a)))
#define KEEPS_OUT(c, a, i) (CONFLICT(a, c) && (BIT(granted[c], i) || !IGNORES_LINE(a) && IS_BEFORE(c, a, i)))
#define WOULD_GRANT(a, i) \
    (REACHES(a, i) && !IS_PINNED(a) && !KEEPS_OUT(0, a, i) && !KEEPS_OUT(1, a, i) && !KEEPS_OUT(2, a, i))
#define AGREES(a, i) (WOULD_GRANT(a, i) && (IS_OLD(a) || TICKET(a, i)))
#define HAS_TICKET(a, i) (TICKET(a, i) != 0)
#define STANDS(a) (SIZE(SET(HAS_TICKET, a)) >= Q && phase[a] != HOLDS && phase[a] != GONE)
#define IS_STUCK(a) ((a) < A && phase[a] != GONE && IS_HEARD(a))
#ifdef STAY_CUT
#define RENEWS(a) (phase[a] != GONE)
#else
#define RENEWS(a) (phase[a] != GONE && IS_HEARD(a))
#endif

/* Client a no longer has a claim to be served before others. */
inline forfeit(a) {
    earlier[0] = WITHOUT(earlier[0], a); earlier[1] = WITHOUT(earlier[1], a); earlier[2] = WITHOUT(earlier[2], a)
}

/* A client that begins with DRAWS was refused for a reason outside the model, such as an earlier holder. */
inline begin(a, step) {
    printf("MSC: client %d begins\n", a);
    for (b : 0 .. 2) {
        if
        :: CONFLICT(a, b) && STANDS(b) && !IS_OLD(a) && !(b == 0 && (hasPaused || cut)) ->
            earlier[a] = earlier[a] | (1 << b)
        :: else
        fi
    }
    phase[a] = step
}

inline grant(a, i) {
    asked[a] = asked[a] | (1 << i);
    if
    :: WOULD_GRANT(a, i) ->
        printf("MSC: node %d grants to client %d\n", i, a);
        granted[a] = granted[a] | (1 << i);
#ifdef DROP_AT_GRANT
        TICKET(a, i) = 0
#endif
    :: else -> printf("MSC: node %d does not grant to client %d\n", i, a)
    fi;
    if
    :: SIZE(granted[a]) >= Q ->
        printf("MSC: client %d has the lock\n", a);
        fifo = (earlier[a] == 0);
        for (b : 0 .. 2) { exclusive = exclusive && !(CONFLICT(a, b) && phase[b] == HOLDS) }
        assert(fifo);
        assert(exclusive);
        phase[a] = HOLDS; asked[a] = 0; rank[a] = 0;
        forfeit(a)
    :: SIZE(asked[a]) - SIZE(granted[a]) > N - Q ->
        printf("MSC: client %d gives back\n", a);
        phase[a] = (rank[a] || IS_OLD(a) -> WAITS : DRAWS); asked[a] = 0; granted[a] = 0
    :: else
    fi
}

/* The rank above all tickets at node i that want one of these names. */
inline above(names, i) {
    top = 1;
    for (b : 0 .. 2) {
        if
        :: (WANTS(b) & names) && TICKET(b, i) >= top -> top = TICKET(b, i) + 1
        :: else
        fi
    }
}

inline draw(a, i) {
    above(DRAWN_FROM(a), i);
    printf("MSC: node %d proposes rank %d to client %d\n", i, top, a);
    rank[a] = (top > rank[a] -> top : rank[a]);
    asked[a] = asked[a] | (1 << i);
    if
    :: SIZE(asked[a]) >= ENOUGH -> phase[a] = WAITS; asked[a] = 0
    :: else
    fi
}

inline store(a, i) {
#ifdef BY_ARRIVAL
    above(WANTS(a), i);
    TICKET(a, i) = top;
#else
    TICKET(a, i) = rank[a];
#endif
    printf("MSC: node %d stores the ticket of client %d with rank %d\n", i, a, TICKET(a, i))
}

/* The holder's ticket leaves a node before its release arrives there. */
inline release(a, i) {
    printf("MSC: node %d drops the ticket and the grant of client %d\n", i, a);
    TICKET(a, i) = 0;
    granted[a] = WITHOUT(granted[a], i)
}

#ifdef NO_END
#define ENDS(a, i) (phase[a] == GONE && BIT(granted[a], i) || phase[a] == GONE && TICKET(a, i) && (a) != 0)
#else
#define ENDS(a, i) (phase[a] == GONE && BIT(granted[a], i) || !RENEWS(a) && phase[a] != HOLDS && \
    phase[a] != ATTEMPTS && TICKET(a, i))
#endif

#define AT_NODE(a, i) \
    :: d_step { phase[a] == ATTEMPTS && !BIT(asked[a], i) -> grant(a, i); SORT } \
    :: d_step { phase[a] == DRAWS && !BIT(asked[a], i) && REACHES(a, i) -> draw(a, i); SORT } \
    :: d_step { phase[a] == WAITS && !IS_OLD(a) && RENEWS(a) && REACHES(a, i) && !TICKET(a, i) -> store(a, i); SORT } \
    :: d_step { ENDS(a, i) -> release(a, i); SORT }
#define CLIENT(a) \
    :: d_step { phase[a] == IDLE -> begin(a, ATTEMPTS) } \
    :: d_step { phase[a] == IDLE && !IS_OLD(a) -> begin(a, DRAWS) } \
    :: d_step { phase[a] == WAITS && SIZE(SET(AGREES, a)) >= Q -> phase[a] = ATTEMPTS } \
    :: d_step { phase[a] == HOLDS -> printf("MSC: client %d is done\n", a); phase[a] = GONE }
#define CLIENT_0(i) AT_NODE(0, i)
#define CLIENT_1(i) AT_NODE(1, i)
#define CLIENT_2(i) AT_NODE(2, i)
#define STOP(i) :: d_step { !down -> printf("MSC: node %d stops\n", i); down = 1 << i; SORT }
#define LAPSE(i) :: d_step { !hasPaused && TICKET(0, i) -> \
    printf("MSC: the ticket of client 0 ends at node %d\n", i); hasPaused = 1; TICKET(0, i) = 0; forfeit(0); SORT }
#define ISOLATE(i) :: d_step { !cut -> \
    printf("MSC: client 0 reaches only node %d\n", i); cut = WITHOUT(ALL, i); forfeit(0); SORT }

active proctype clients() {
    do
    CLIENT(0) EACH(CLIENT_0)
    CLIENT(1) EACH(CLIENT_1)
#if A == 3
    CLIENT(2) EACH(CLIENT_2)
#endif
#ifdef DOWN
    EACH(STOP)
#endif
#ifdef PAUSES
    EACH(LAPSE)
#endif
#ifdef CUT
    EACH(ISOLATE)
#endif
#ifdef LEAVES
    :: d_step { phase[0] != GONE ->
        printf("MSC: client 0 dies or gives up\n");
        phase[0] = GONE; asked[0] = 0; rank[0] = 0; earlier[0] = 0; forfeit(0); SORT }
#endif
    /* Nothing else can happen, however long the clients wait. */
    :: timeout ->
        if
#if defined(NESTED) && !defined(NO_STEP_BACK)
        :: d_step { phase[1] == WAITS && phase[2] == WAITS && IS_BEFORE(1, 2, 0) ->
            printf("MSC: client 1 gives up its rank\n");
            for (k : 0 .. N - 1) { TICKET(1, k) = 0 }
            phase[1] = DRAWS; rank[1] = 0; forfeit(1); SORT }
#endif
        :: else ->
            progress = !IS_STUCK(0) && !IS_STUCK(1) && !IS_STUCK(2);
            assert(progress);
            break
        fi
    od
}
