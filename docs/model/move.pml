/* The move of the locks away from N old nodes, for clients that know no store.
 *
 * A clients each take the lock once from the old nodes, node by node, and may release it. The operator retires any of
 * the old nodes, one at a time, and may be interrupted and begin again at any step. The new cluster is one reliable
 * counter here, whether or not it reuses old nodes: a reused node is retired first, and joins after the wait. It
 * stays retired for the old clients, because each request names its cluster.
 * holdfast.pml checks how a cluster issues tokens, and store.pml the store's part of a move.
 *
 * The short wait looks at the retired nodes that have forgotten nothing. The long wait lasts until no lease can be
 * valid, and comes with a floor from the clock, which is above every token.
 *
 *   FORGETS=n       n times in all, an old node restarts without its memory. It does not vote again
 *   MINORITY        one node fewer is retired
 *   NO_WAIT         the new cluster begins at once
 *   WATCH_ONE       one retired node without the lock ends the short wait
 *   TRUST_RESTART   a node that has forgotten its keys counts for the short wait
 *   NO_FLOOR        the new cluster begins at zero
 *
 *   exclusive  the new cluster grants the lock only while no lease of the old one is valid, nor can become so
 *   monotone   its tokens are above those of the old one
 */
#ifndef FORGETS
#define FORGETS 0
#endif
#ifndef NAMED
#define NAMED
#endif
#include "common.pml"
#ifdef MINORITY
#define NEEDED (N - Q)
#else
#define NEEDED (N - Q + 1)
#endif
#ifdef WATCH_ONE
#define WATCHED 1
#else
#define WATCHED NEEDED
#endif
#ifdef TRUST_RESTART
#define TRUSTED retired
#else
#define TRUSTED (retired & (ALL - forgot))
#endif

byte L[N], C[N];
byte retired, forgot;       /* bit sets of nodes                                                */
byte forgets = FORGETS;
byte granted[A];            /* bit set of the nodes on which a client counts                    */
bool isOver[A];
byte vacant, marks;         /* the nodes that the operator has seen without the lock; their marks */
bool isMoved;
byte floor, largest;
hidden byte exclusive, monotone;

#define HOLDS(a, i) (SIZE(granted[a]) >= Q)
#define COUNTS(a, i) (granted[a] != 0)

inline judge() {
    exclusive = !isMoved || !SOME(HOLDS, 0); assert(exclusive);
    monotone = !isMoved || floor >= largest; assert(monotone)
}

/* A client's token is its number + 1. It has the lock when a majority stores that. */
#define GRANT(i) :: atomic { !isOver[a] && !BIT(retired | forgot, i) && L[i] == 0 && C[i] <= a && !HOLDS(a, i) -> \
    L[i] = a + 1; C[i] = a + 1; granted[a] = granted[a] | (1 << i); \
    printf("MSC: node %d grants to client %d\n", i, a); \
    if :: HOLDS(a, i) && a + 1 > largest -> largest = a + 1 :: else fi; judge() } \
  :: atomic { isOver[a] && L[i] == a + 1 -> L[i] = 0 }

active [A] proctype Client() {
    byte a = _pid;
end:
    do
    EACH(GRANT)
    :: atomic { granted[a] != 0 -> granted[a] = 0; isOver[a] = true; printf("MSC: client %d is done\n", a) }
    od
}

#define AT_NODE(i) \
  :: atomic { !BIT(retired, i) -> retired = retired | (1 << i); printf("MSC: node %d is retired\n", i) } \
  :: atomic { forgets > 0 -> forgets--; L[i] = 0; C[i] = 0; forgot = forgot | (1 << i); \
    printf("MSC: node %d forgets\n", i) } \
  :: atomic { !isMoved && SIZE(retired) >= NEEDED && BIT(retired, i) && L[i] == 0 -> \
    vacant = vacant | (1 << i); if :: C[i] > marks -> marks = C[i] :: else fi }

inline begin(above) {
#ifndef NO_FLOOR
    floor = above;
#endif
    isMoved = true; vacant = 0; marks = 0; printf("MSC: the new cluster begins above %d\n", floor); judge()
}

active proctype Operator() {
end:
    do
    EACH(AT_NODE)
    :: atomic { vacant != 0 -> vacant = 0; marks = 0 }
    :: atomic { !isMoved && SIZE(vacant & TRUSTED) >= WATCHED -> begin(marks) }
#ifdef NO_WAIT
    :: atomic { !isMoved && SIZE(retired) >= NEEDED -> begin(largest) }
#else
    :: atomic { !isMoved && SIZE(retired) >= NEEDED && !SOME(COUNTS, 0) -> begin(largest) }
#endif
    od
}
