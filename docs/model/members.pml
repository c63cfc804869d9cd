/* Several servers for one place: how a new server supersedes the old one, which may go on running.
 *
 * N original servers vote, each in its place. SPARES further servers each claim any place at any time. A server with a
 * higher number has the higher identity, and the spares begin in any order. No server ever stops, so a restart without
 * data is the special case in which nobody reaches the old server again.
 *
 * A superseded server that returns is a spare too. So is the twin of a server; a restart with complete data and without
 * a twin changes nothing here, because its new identity stays below those of all spares.
 *
 * A spare is admitted in these steps, and each step reads the other servers one by one:
 *   1. Voters of other places record its identity.
 *   2. It finds that Q of them have done so, and that none of these knows of another that it is superseded.
 *   3. It waits until the attempts that are under way have ended.
 *   4. It finds Q such voters again, and copies their marks and what they have recorded.
 *
 * Each attempt begins with a view: any Q voters of different places, superseded or not. A server refuses a view with a
 * server that it knows to be superseded. All attempts ask for the same token, so at most one may succeed. A renewal is
 * an attempt with a view of its own.
 *
 *   SPARES=n       the number of further servers (1)
 *   LEASES         servers keep leases in place of tokens: a grant ends with its attempt, and no marks are copied
 *   TWIN           with LEASES: the spare is a copy of a disk, and votes at once. Only the attempts count that begin
 *                  after Q others have recorded it and the earlier attempts have ended
 *   SAME_IDENTITY  the twin keeps the identity of its original
 *   ANY_VIEW       a server does not look at the view
 *   LATE_VIEW      the view names only the servers that have not answered yet
 *   FEW_RECORDS    one voter fewer records the identity
 *   EARLY_WAIT     the wait comes before the record
 *   ANY_WITNESS    superseded servers count in steps 2 and 4
 *   NO_MEMBERS     the new server does not copy what the others have recorded
 *   NO_MARKS       the new server does not copy their marks
 *
 *   unique     no token is issued twice
 *   exclusive  no two clients hold the lock at the same time
 */
#ifndef SPARES
#define SPARES 1
#endif
#ifndef NAMED
#define NAMED
#endif
#include "common.pml"
#define SERVERS (N + SPARES)
#ifdef FEW_RECORDS
#define RECORDS (Q - 1)
#else
#define RECORDS Q
#endif
#define COUNT(m) (SIZE(m) + BIT(m, 5) + BIT(m, 6) + BIT(m, 7))

byte place[SERVERS];
byte voters = ALL;        /* bit set of the servers that were admitted                             */
byte known[SERVERS];      /* bit set of the spares whose identities a server has recorded          */
byte marked;              /* bit set of the servers that grant nothing more: a token, or a lease   */
byte view[A], granted[A]; /* bit sets of servers                                                   */
byte begun;               /* the number of attempts so far                                         */
byte running, holding;    /* bit sets of attempts                                                  */
bool isIssued;
#ifdef TWIN
byte excused = 255;       /* bit set of the attempts that a twin may disturb                      */
#else
#define excused 0
#endif
hidden byte unique, exclusive, k, j, superseded, places;

/* Sets `superseded` to the servers that the recorded spares supersede. */
inline judge(recorded) {
    superseded = 0;
#ifndef SAME_IDENTITY
    for (k : N .. SERVERS - 1) {
        for (j : 0 .. k - 1) {
            if :: BIT(recorded, k) && place[j] == place[k] -> superseded = superseded | (1 << j) :: else fi
        }
    }
#endif
}

/* Sets `places` to those of the servers. */
inline locate(servers) {
    places = 0;
    for (k : 0 .. SERVERS - 1) { if :: BIT(servers, k) -> places = places | (1 << place[k]) :: else fi }
}

#define EACH_SERVER(step) step(0) step(1) step(2) step(3) step(4) step(5) step(6) step(7)
#define IS_VOTER(s) (s < SERVERS && BIT(voters, s))
#define AT(s) (s < SERVERS -> s : 0)

#ifdef ANY_VIEW
#define SHOWN 0
#elif defined(LATE_VIEW)
#define SHOWN (view[a] & ~granted[a])
#else
#define SHOWN view[a]
#endif
#define CHOOSE(s) :: IS_VOTER(s) && view[a] < (1 << s) && COUNT(view[a]) < Q -> view[a] = view[a] | (1 << s)
#define GRANT(s) :: atomic { BIT(view[a], s) && !BIT(marked, s) -> d_step { judge(known[AT(s)]); \
    if \
    :: (SHOWN & superseded) == 0 -> marked = marked | (1 << s); granted[a] = granted[a] | (1 << s); \
        printf("MSC: server %d grants to attempt %d\n", s, a) \
    :: else \
    fi } }

proctype Attempt(byte a) {
end:
    atomic {
        begun == a;
        do
        EACH_SERVER(CHOOSE)
        :: else -> break
        od;
        skip;
        d_step { locate(view[a]); if :: SIZE(places) < Q -> view[a] = 0 :: else fi };
        if :: view[a] == 0 -> goto end :: else fi;
        begun++; running = running | (1 << a)
    }
    do
    EACH_SERVER(GRANT)
    :: atomic { granted[a] == view[a] && !BIT(holding, a) ->
        printf("MSC: attempt %d succeeds\n", a);
#ifdef LEASES
        exclusive = (holding & ~excused) == 0 || BIT(excused, a); assert(exclusive);
#else
        unique = !isIssued; assert(unique); isIssued = true;
#endif
        holding = holding | (1 << a) }
    :: atomic {
#ifdef LEASES
        marked = marked & ~granted[a];
#endif
        printf("MSC: attempt %d ends\n", a);
        view[a] = 0; granted[a] = 0; running = WITHOUT(running, a); holding = WITHOUT(holding, a); break }
    od
}

#define IS_OTHER(s) (IS_VOTER(s) && place[AT(s)] != place[me])
#define RECORD(s) :: atomic { IS_OTHER(s) && !BIT(known[AT(s)], me) -> known[AT(s)] = known[AT(s)] | (1 << me); \
    printf("MSC: server %d records server %d\n", s, me) }
#define READ(s) :: atomic { IS_OTHER(s) && !BIT(seen, s) && (isCopying || BIT(known[AT(s)], me)) -> \
    seen = seen | (1 << s); learned = learned | known[AT(s)]; hasMark = hasMark || isCopying && BIT(marked, s) }

/* Reads voters until `needed` of them count. It may begin again at any time. */
inline consult(needed) {
    do
    EACH_SERVER(RECORD)
    EACH_SERVER(READ)
    :: atomic { COUNT(seen) >= needed ->
        d_step {
            judge(learned);
#ifndef ANY_WITNESS
            seen = seen & ~superseded;
#endif
            locate(seen); seen = SIZE(places) >= needed && !BIT(superseded, me)
        };
        if :: seen -> seen = 0; break :: else -> learned = 0; hasMark = false fi }
    od
}

inline wait() {
    atomic { earlier = running; printf("MSC: the wait of server %d begins\n", me) };
endWait:
    atomic { (running & earlier) == 0 -> earlier = 0; printf("MSC: the wait of server %d is over\n", me) }
}

proctype Spare(byte me) {
    byte seen, learned, earlier;
    bool isCopying, hasMark;
#ifdef TWIN
    voters = voters | (1 << me);
#endif
#ifdef EARLY_WAIT
    wait();
#endif
endRecord:
    consult(RECORDS);
    atomic { learned = 0; isCopying = true };
#ifndef EARLY_WAIT
    wait();
#endif
#ifdef TWIN
    excused = (1 << begun) - 1;
#endif
endCopy:
    consult(Q);
    atomic {
#ifndef NO_MEMBERS
        known[me] = learned;
#endif
#if !defined(LEASES) && !defined(NO_MARKS)
        marked = marked | (hasMark << me);
#endif
        voters = voters | (1 << me); learned = 0; hasMark = false;
        printf("MSC: server %d votes in place %d\n", me, place[me])
    }
}

init {
    byte s, chosen;
    atomic {
        for (s : 0 .. N - 1) { place[s] = s };
        /* The places are alike, so the n-th spare need only choose among the first n. */
        for (s : N .. SERVERS - 1) { select(chosen : 0 .. s - N); place[s] = chosen; run Spare(s) };
        for (s : 0 .. A - 1) { run Attempt(s) };
        chosen = 0
    }
}
