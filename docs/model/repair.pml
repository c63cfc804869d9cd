/* How a lease returns to a node whose counter or floor is above its token: raise and restore.
 *
 * One holder has the token 1 from a majority; its grant to the other nodes may still be on its way. A rivals, one after
 * the other or at once, try to get the lock as in holdfast.pml. The holder begins any number of rounds. In a round it
 * either renews, or it *raises*: a node that would renew also sets its counter to a level, and notes that the holder
 * has done so. When a majority has done that, no token up to the level can be issued any more. The holder may then
 * *restore* its lease at each node that has not counted beyond the level.
 *
 * There are no clocks: any key may vanish at any moment. Each request that the holder has ever sent may arrive again at
 * any time, which allows more than a network does.
 *
 * The variants, besides those of common.pml (run.sh has the table):
 *   LEVELS=n       the largest level (3)
 *   FORGETS=n      n times in all, a node restarts without its memory, and is admitted as in holdfast.pml
 *   READER         the holder is a reader. It leaves no note, remembers the level itself, and needs the counter only
 *                  at the nodes whose answer to its grant it has not seen. Other readers raise counters too
 *   TIMELY         the lease's assumption: a key that somebody counts on does not vanish meanwhile
 *   ONE_NODE       the holder restores when one node has stored the level
 *   UNSTORED       the majority confirms the holder, but does not store the level
 *   RAISE_ANY      a node raises for whoever has its key, whatever its counter says
 *   OLD_NOTE       a note counts although the counter has moved on
 *   NO_NOTE        a node does not note who has raised its counter
 *   ABOVE          restore does not look at the counter
 *   BELOW_FLOOR    restore does not look at the floor
 *
 *   unique      no token is issued twice
 *   monotone    a token is larger than every token that was issued before its attempt began
 *   continuous  a round of the holder succeeds only if no later token had been issued when it began
 *   exclusive   no rival gets the lock while the holder counts on its keys
 *   lasting     a node that would renew the lease still does so after a raise, also if that raise fails elsewhere
 */
#ifndef LEVELS
#define LEVELS 3
#endif
#ifndef FORGETS
#define FORGETS 0
#endif
#define PER_NODE OF_NODE(C) OF_NODE(L) OF_NODE(F) IN_SET(noted) OF_BOTH(got) IN_SET(late) IN_SET(doubtful) \
    IN_SET(out) IN_SET(counted) IN_SET(basis) IN_SETS(grants) IN_SETS(storing)
#include "common.pml"

#define HOLDER 9
#define TOKEN 1
byte L[N];            /* HOLDER, a rival + 1, or 0                                                */
byte C[N], F[N];      /* the counter and the floor                                                */
byte noted;           /* bit set of nodes whose counter is the one in the holder's note           */
byte out;             /* bit set of nodes that have forgotten, and are not admitted yet           */
byte forgets = FORGETS;

byte late, doubtful;  /* bit sets of nodes that the holder's grant may still reach, and once could */
byte level;           /* of the running round: 0 none, TOKEN it renews, more it raises            */
byte asked = TOKEN;   /* the largest level that it has asked for                                  */
byte raised = TOKEN;  /* the largest level that a majority has stored                             */
byte counted;         /* bit set of nodes that count in the running round                         */
byte basis;           /* bit set of nodes that the holder's belief rests on                       */
byte newest;          /* ghost: the largest token issued when the running round began             */

#define IDLE 0
#define GRANTING 1
#define CONFIRMING 2
#define OVER 3
byte phase[A], grants[A], got[A * N], T[A], storing[A], below[A];
byte largest = TOKEN;
short issued = 1 << TOKEN;
hidden byte unique, monotone, continuous, exclusive, lasting;

#define COUNT(i) (C[i] > F[i] -> C[i] : F[i])
#define GOT(a, i) (got[(a) * N + (i)])
#define ANY(a, i) (GOT(a, i) != 0)
#define SAME(a, i) (GOT(a, i) == T[a])
#define RIVAL_COUNTS(a, i) ANY(a, i)
#define IS_COUNTED(i) (BIT(counted | basis, i) || SOME(RIVAL_COUNTS, i))
#ifdef TIMELY
#define FREE(i) (L[i] != HOLDER || !BIT(counted | basis, i))
#else
#define FREE(i) 1
#endif

#ifdef READER
#define LIMIT raised
#define RENEWABLE(i) (L[i] == HOLDER && (!BIT(doubtful, i) || C[i] <= raised))
#else
#define LIMIT TOKEN
#define RENEWABLE(i) (L[i] == HOLDER && (C[i] <= TOKEN || BIT(noted, i)))
#endif
#ifdef RAISE_ANY
#define RAISABLE(i) (L[i] == HOLDER)
#else
#define RAISABLE(i) RENEWABLE(i)
#endif
#ifdef ABOVE
#define RESTORABLE(i, to) 1
#elif defined(BELOW_FLOOR)
#define RESTORABLE(i, to) (C[i] <= to)
#else
#define RESTORABLE(i, to) (COUNT(i) <= to)
#endif
#ifdef ONE_NODE
#define RAISE_QUORUM 1
#else
#define RAISE_QUORUM Q
#endif
#if defined(READER) || defined(NO_NOTE)
#define NOTE(i) skip
#else
#define NOTE(i) noted = noted | ((C[i] > TOKEN) << i)
#endif
#ifdef OLD_NOTE
#define ADVANCE(i) C[i] = COUNT(i) + 1
#else
#define ADVANCE(i) C[i] = COUNT(i) + 1; noted = WITHOUT(noted, i)
#endif

inline raise(i, to) {
#ifndef UNSTORED
    if :: to > C[i] -> C[i] = to :: else fi;
#endif
    NOTE(i);
    printf("MSC: node %d raises its counter to %d for the holder\n", i, C[i]);
#ifndef READER
    lasting = RENEWABLE(i); assert(lasting)
#endif
}

#define HOLDER_STEPS(i) \
  :: atomic { BIT(late, i) && !BIT(out, i) && FREE(i) -> \
    late = WITHOUT(late, i); L[i] = HOLDER; ADVANCE(i); \
    printf("MSC: the holder's grant reaches node %d late, counter %d\n", i, C[i]); SORT } \
  :: atomic { level == TOKEN && !BIT(out, i) && RENEWABLE(i) -> \
    counted = counted | (1 << i); printf("MSC: node %d renews\n", i); SORT } \
  :: atomic { level > TOKEN && !BIT(out, i) && RAISABLE(i) -> raise(i, level); counted = counted | (1 << i); SORT } \
  :: atomic { asked > TOKEN && !BIT(out, i) && RAISABLE(i) -> select(to : 2 .. asked); raise(i, to); to = 0; SORT } \
  :: atomic { !BIT(out, i) && FREE(i) && COUNT(i) <= LIMIT -> \
    L[i] = HOLDER; C[i] = LIMIT; printf("MSC: a renewal repairs node %d, counter %d\n", i, C[i]); SORT } \
  :: atomic { !BIT(out, i) && FREE(i) -> select(to : 1 .. raised); \
    if \
    :: RESTORABLE(i, to) -> L[i] = HOLDER; C[i] = to; NOTE(i); printf("MSC: node %d is restored at %d\n", i, to) \
    :: else \
    fi; to = 0; SORT }

#define OTHER_READER(i) :: atomic { !BIT(out, i) && (L[i] == HOLDER || L[i] == 0) && C[i] < LEVELS -> C[i]++; SORT }

proctype Holder() {
    byte to;
end:
    do
    EACH(HOLDER_STEPS)
#ifdef READER
    EACH(OTHER_READER)
#endif
    :: atomic { level == 0 -> select(level : TOKEN .. LEVELS); newest = largest;
        if :: level > asked -> asked = level :: else fi;
        printf("MSC: the holder begins a round with %d; the largest token issued is %d\n", level, largest) }
    :: atomic { level > raised && SIZE(counted) >= RAISE_QUORUM ->
        raised = level; printf("MSC: the holder may restore up to %d\n", raised) }
    :: atomic { SIZE(counted) >= Q ->
        printf("MSC: the holder's round succeeds\n");
        continuous = newest == TOKEN; assert(continuous);
#ifdef TIMELY
        if :: basis != 0 -> basis = counted :: else fi;
#endif
        level = 0; counted = 0; newest = 0; SORT }
    :: atomic { level != 0 -> level = 0; counted = 0; newest = 0; SORT }
    :: atomic { basis != 0 -> basis = 0; printf("MSC: the lease ends\n"); SORT }
    od
}

inline finish(a) {
    phase[a] = OVER; T[a] = 0; storing[a] = 0; below[a] = 0;
    i = 0;
    do
    :: i < N -> got[a * N + i] = 0; if :: L[i] == a + 1 -> L[i] = 0 :: else fi; i++
    :: else -> break
    od;
    i = 0
}

#define RIVAL_STEPS(i) \
  :: atomic { BIT(grants[a], i) && !BIT(out, i) && FREE(i) -> \
    grants[a] = WITHOUT(grants[a], i); L[i] = (phase[a] == OVER -> 0 : a + 1); ADVANCE(i); \
    printf("MSC: node %d grants to rival %d, counter %d\n", i, a, C[i]); \
    if :: phase[a] != OVER -> got[a * N + i] = C[i] :: else fi; SORT } \
  :: atomic { phase[a] == CONFIRMING && !BIT(out, i) && L[i] == a + 1 && C[i] <= T[a] -> \
    C[i] = T[a]; storing[a] = storing[a] | (1 << i); printf("MSC: node %d stores token %d\n", i, T[a]); SORT }

proctype Rival(byte a) {
    byte i;
    atomic { (a == 0 || phase[a - 1] != IDLE) -> below[a] = largest; phase[a] = GRANTING; grants[a] = ALL };
end:
    do
    EACH(RIVAL_STEPS)
    :: atomic { phase[a] == GRANTING && SIZE(SET(ANY, a)) >= Q ->
        do :: i < N -> if :: GOT(a, i) > T[a] -> T[a] = GOT(a, i) :: else fi; i++ :: else -> break od; i = 0;
        storing[a] = SET(SAME, a); phase[a] = CONFIRMING; SORT }
    :: atomic { phase[a] == CONFIRMING && SIZE(storing[a]) >= Q ->
        printf("MSC: rival %d returns token %d\n", a, T[a]);
        unique = !BIT(issued, T[a]); assert(unique);
        monotone = T[a] > below[a]; assert(monotone);
        exclusive = basis == 0; assert(exclusive);
        issued = issued | (1 << T[a]);
        if :: T[a] > largest -> largest = T[a] :: else fi;
        finish(a); SORT }
    :: atomic { phase[a] == GRANTING || phase[a] == CONFIRMING -> finish(a); SORT }
    od
}

/* The floor is the largest number of the other nodes, or one more: a high-water mark is written in advance. */
#define NODE_STEPS(i) \
  :: atomic { forgets > 0 && out == 0 -> forgets--; out = 1 << i; L[i] = 0; C[i] = 0; F[i] = 0; \
    noted = WITHOUT(noted, i); printf("MSC: node %d restarts and has forgotten everything\n", i); SORT } \
  :: atomic { BIT(out, i) && !IS_COUNTED(i) -> \
    do :: j < N -> if :: COUNT(j) > F[i] -> F[i] = COUNT(j) :: else fi; j++ :: else -> break od; j = 0; \
    if :: F[i]++ :: skip fi; out = 0; printf("MSC: node %d votes again, with floor %d\n", i, F[i]); SORT }

init {
    byte j;
    atomic {
        do :: j < Q -> L[j] = HOLDER; C[j] = TOKEN; j++ :: else -> break od; j = 0;
        late = ALL - ((1 << Q) - 1);
#ifdef READER
        doubtful = late;
#endif
#ifdef TIMELY
        basis = ALL - late;
#endif
        run Holder();
        do :: j < A -> run Rival(j); j++ :: else -> break od; j = 0
    }
end:
    do
    EACH(NODE_STEPS)
    od
}
