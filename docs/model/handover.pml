/* The hand-over. Attempts 0 and 1 are two standing requests of one waiter, one after the other. Attempt 2 is an
 * ordinary one, such as that of a client of an earlier version. A node may grant a standing request whenever the lock
 * is free there, so the line is not part of this model. One node's counter may be ahead at the start.
 *
 *   unique     no token is issued twice
 *   exclusive  two attempts never believe at the same time that they hold the lock
 *   bounded    a waiter that dies keeps no node for longer than its ticket lasts
 *
 * What happens:
 *   AGAIN      the waiter withdraws its first request and sends the second
 *   DIES       the waiter dies
 *   RESTART    a node restarts from a snapshot that has the request and nothing later, and is not admitted
 *
 * Rules that are left out:
 *   ANY_OWNER   a grant for the waiter's earlier request counts
 *   ANY_TOKEN   the largest token of a majority is issued, although they differ
 *   ANY_RUN     a grant of a restarted node counts
 *   FROM_NEWS   the lease counts from the nodes' messages instead of the request
 *   EXTEND_ONE  one node's extension gives the lease its whole TTL
 *   WHOLE_TTL   a node grants the whole TTL at once
 *
 * The steps of the real protocol:
 * 1. Each renewal of the ticket withdraws the last request, and stores one with a new owner value.
 * 2. A node grants a request once, and only in the first half of its time. The lease is provisional: it ends with the
 *    request, 2 s after that was stored, or sooner if the TTL is shorter.
 * 3. The waiter has the lock when a majority has sent the same token. In every other case it withdraws the request and
 *    attempts as usual.
 * 4. Within a millisecond the new holder asks these nodes for the whole TTL, reserves the next token, and leaves the
 *    line. It does not wait for the answers. Its first renewal follows after 50 ms.
 * 5. If it has waited for 10 ms or more, and wants the lock again right after its release, it pauses for a millisecond
 *    and joins the line without an attempt. So it does not compete with the next holder's start.
 *
 * The rules and their reasons:
 * - The lease counts from before the request was sent, because a message may be late by any time.
 * - Only grants for the present request count, because earlier ones have been released.
 * - A majority must send the same token, because the next majority must meet a node that stores it.
 * - Only the incarnation that stored the request counts, because a node may restart from a snapshot that has the
 *   request and lacks later grants.
 * - The whole TTL counts when a majority has answered, because the other nodes still free the lock after 2 s.
 * - The lease is provisional, because a waiter that has died delays the others no longer than its ticket does.
 *
 * Clients of earlier versions see an ordinary holder, but list it with the reserved token. Their releases hand nothing
 * over.
 */
#define PER_NODE OF_NODE(holder) OF_NODE(counter) OF_BOTH(got) IN_SETS(kept) IN_SETS(whole) \
    IN_SETS(sent) IN_SET(restarted)

#define IDLE 0
#define WAITS 1
#define HOLDS 2
#define GONE 3
#define DEAD 4

byte holder[5];   /* the attempt that has the lock at a node, plus 1 */
byte counter[5];
byte got[15];     /* the token that an attempt knows a node to store */
byte sent[3];     /* the nodes that an attempt's request has reached */
byte kept[3];     /* the nodes that keep a standing request */
byte whole[3];    /* the nodes where a lease has its whole TTL */
byte phase[3];
byte token[3];
bit valid[3];     /* the provisional lease has not ended on the client's clock */
bit extended[3];
byte restarted;
bit unique = 1, exclusive = 1, bounded = 1;
hidden byte b, top, equal, known;

#include "common.pml"

#define AT(a, i) [(a) * N + (i)]
#define BELIEVES(a) (phase[a] == HOLDS && (valid[a] || extended[a]))
#ifdef AGAIN
#define ASKS_AGAIN (phase[0] == GONE && !token[0])
#else
#define ASKS_AGAIN 0
#endif
#ifdef ANY_OWNER
#define READER(a) (phase[1] == WAITS -> 1 : (a))
#else
#define READER(a) (a)
#endif
#ifdef ANY_TOKEN
#define AGREEING(a) ((a) < 2 -> known : equal)
#else
#define AGREEING(a) equal
#endif
#ifdef ANY_RUN
#define COUNTS(i) 1
#else
#define COUNTS(i) !BIT(restarted, i)
#endif
#ifdef FROM_NEWS
#define IS_IN_TIME(a) 1
#else
#define IS_IN_TIME(a) valid[a]
#endif
#ifdef EXTEND_ONE
#define ENOUGH 1
#else
#define ENOUGH Q
#endif

inline tally(a) {
    top = 0; equal = 0; known = 0;
    for (b : 0 .. N - 1) { top = (got AT(a, b) > top -> got AT(a, b) : top) }
    for (b : 0 .. N - 1) { equal = equal + (top && got AT(a, b) == top); known = known + (got AT(a, b) > 0) }
}

inline decide(a) {
    tally(a);
    if
    :: AGREEING(a) >= Q && IS_IN_TIME(a) ->
        printf("MSC: attempt %d has the lock with token %d\n", a, top);
        unique = (token[0] != top && token[1] != top && token[2] != top);
        exclusive = !BELIEVES(0) && !BELIEVES(1) && !BELIEVES(2);
        assert(unique);
        assert(exclusive);
        token[a] = top; phase[a] = HOLDS; valid[a] = 1; sent[a] = 0;
        for (b : 0 .. N - 1) { got AT(a, b) = 0 }
    :: else
    fi
}

inline grant(a, i) {
    holder[i] = a + 1; counter[i]++;
    printf("MSC: node %d grants %d to attempt %d\n", i, counter[i], a)
}

/* The message may be lost. A late message is covered by a late decision. */
inline handOver(a, c, i, isHeard) {
    grant(a, i);
    kept[a] = WITHOUT(kept[a], i);
#ifdef WHOLE_TTL
    whole[a] = whole[a] | (1 << i);
#endif
    got AT(c, i) = (isHeard && phase[c] == WAITS && COUNTS(i) -> counter[i] : got AT(c, i))
}

inline confirm(i) {
    tally(2);
    if
    :: known >= Q && counter[i] <= top ->
        printf("MSC: node %d confirms %d\n", i, top);
        counter[i] = top; got AT(2, i) = top; decide(2)
    :: else
    fi
}

inline extend(a, i) {
    printf("MSC: node %d extends the lease of attempt %d\n", i, a);
    whole[a] = whole[a] | (1 << i);
    extended[a] = extended[a] || valid[a] && SIZE(whole[a]) >= ENOUGH
}

/* A release, a withdrawal, or the end of a provisional lease or request. */
inline drop(a, i) {
    printf("MSC: node %d has nothing of attempt %d any more\n", i, a);
    holder[i] = (holder[i] == a + 1 -> 0 : holder[i]);
    kept[a] = WITHOUT(kept[a], i); whole[a] = WITHOUT(whole[a], i)
}

inline end(a, how) {
    phase[a] = how; extended[a] = 0; valid[a] = valid[a] && how == DEAD; sent[a] = 0;
    for (b : 0 .. N - 1) { got AT(a, b) = 0 }
}

#define HAS(a, i) (holder[i] == (a) + 1)
#define REACHES(a, i) (phase[a] == WAITS && valid[a] && !BIT(sent[a] | restarted, i))
#define DROPS(a, i) :: d_step { (HAS(a, i) || BIT(kept[a], i)) && (phase[a] == GONE || !valid[a] && !BIT(whole[a], i)) \
    -> drop(a, i); SORT }
#define STANDING(a, i) \
    :: d_step { REACHES(a, i) -> sent[a] = sent[a] | (1 << i); kept[a] = kept[a] | (1 << i); SORT } \
    :: d_step { BIT(kept[a], i) && !holder[i] -> handOver(a, READER(a), i, 1); SORT } \
    :: d_step { BIT(kept[a], i) && !holder[i] -> handOver(a, a, i, 0); SORT } \
    :: d_step { phase[a] == HOLDS && HAS(a, i) && !BIT(whole[a] | restarted, i) -> extend(a, i); SORT } \
    DROPS(a, i)
#define NODE(i) STANDING(0, i) STANDING(1, i) DROPS(2, i) \
    :: d_step { REACHES(2, i) && !holder[i] -> \
        sent[2] = sent[2] | (1 << i); grant(2, i); got AT(2, i) = counter[i]; decide(2); SORT } \
    :: d_step { phase[2] == WAITS && HAS(2, i) && CAN_CONFIRM(i) -> confirm(i); SORT }
#define KNOWS(a, i) (got AT(a, i) > 0)
#define IS_ABOVE(i, j) (got AT(2, j) > counter[i])
#define CAN_CONFIRM(i) (!BIT(restarted, i) && SIZE(SET(KNOWS, 2)) >= Q && SET(IS_ABOVE, i))
#define ATTEMPT(a) \
    :: d_step { phase[a] == IDLE && ((a) != 1 || ASKS_AGAIN) -> phase[a] = WAITS; valid[a] = 1 } \
    :: d_step { phase[a] == WAITS && SIZE(SET(KNOWS, a)) >= Q -> decide(a); SORT } \
    :: d_step { valid[a] -> printf("MSC: the time of attempt %d is over\n", a); valid[a] = 0 } \
    :: d_step { phase[a] == WAITS || phase[a] == HOLDS -> printf("MSC: attempt %d ends\n", a); end(a, GONE); SORT }
#define RESTARTS(i) :: d_step { !restarted -> printf("MSC: node %d restarts from a snapshot\n", i); \
    restarted = 1 << i; holder[i] = 0; counter[i] = 0; kept[0] = kept[0] | sent[0] & restarted; SORT }

active proctype clients() {
    if
    :: counter[N - 1] = 1
    :: skip
    fi;
    do
    ATTEMPT(0) ATTEMPT(1) ATTEMPT(2)
    EACH(NODE)
#ifdef RESTART
    EACH(RESTARTS)
#endif
#ifdef DIES
    :: d_step { phase[0] == WAITS -> printf("MSC: the waiter dies\n"); end(0, DEAD); SORT }
#endif
    /* Nothing else can happen before a whole TTL is over. */
    :: timeout -> bounded = !SET(HAS, 0); assert(bounded); break
    od
}
