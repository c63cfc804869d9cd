/* A hand-over that is not synced. Attempt 0 holds the lock at first, and attempts 1 and 2 wait. A holder may reserve
 * the next token at a node, and its release then changes the node's memory alone. Any node may restart from its disk
 * at any time, and votes at once. A release may arrive any number of times.
 *
 *   unique     no token is issued twice
 *   exclusive  two attempts never believe at the same time that they hold the lock
 *   monotone   every token is larger than all that were issued before
 *
 * What happens:
 *   PASSES     attempt 0 passes the lock on within its process
 *   UNTIMELY   a lease may end at a node at any time; only `unique` is checked
 *
 * Rules that are left out:
 *   COUNT_LATE     the counter is raised at the hand-over, in memory
 *   ANY_RUN        a restarted node hands the reserved token out
 *   FREE_AT_ONCE   a restarted node frees the lock when the release is repeated
 *   ANY_TTL        the lease on the disk may end before the provisional one
 *   RENEW_TTL      a renewal syncs the TTL, but not the owner
 *   PASS_RESERVED  passing the lock on leaves the reservation in place
 *
 * The rules and their reasons:
 * - The counter is raised and synced beforehand, because a restarted node must not issue the token again.
 * - Only the incarnation that stored the reservation hands its token out, because a restarted node may have done so
 *   already.
 * - A restarted node keeps the lock for 2 s after the release, because the release may be a repetition, and the next
 *   holder may count on this node.
 * - The node syncs if the old lease would end before the provisional one, because the lease on the disk stands in for
 *   the new one.
 * - Every renewal writes the owner value again, because the disk must name the holder before a longer lease counts.
 * - Passing the lock on within the process ends the reservation, because the next task uses that token.
 *
 * If no standing request waits at the release, the reserved token is skipped. A holder that is done within the first
 * millisecond reserves nothing, and its release is synced.
 *
 * The price is paid by a node that stops in the millisecond between a hand-over and the next reservation. It comes back
 * with the old holder's lease and keeps that until its TTL is over, like a node that was down during a release.
 */
#define PER_NODE OF_NODE(holder) OF_NODE(saved) OF_NODE(counter) OF_NODE(savedCounter) OF_NODE(outlasts) OF_BOTH(got) \
    IN_SETS(whole) IN_SET(reserved) IN_SET(restarted) IN_SET(confirmed)

#define WAITS 0
#define HOLDS 1
#define GONE 2

byte holder[5];        /* the attempt that has the lock in a node's memory, plus 1 */
byte saved[5];         /* the same on its disk */
byte counter[5];
byte savedCounter[5];
byte outlasts[5];      /* the attempt whose provisional lease ends before the lease on the disk, plus 1 */
byte got[15];          /* the token that a node has granted to a waiter */
byte whole[3];         /* the nodes that have extended an attempt's lease */
byte reserved;         /* the nodes where the saved holder has reserved the next token */
byte restarted;        /* those of them that have restarted since */
byte confirmed;        /* the nodes that store the token with which attempt 0 passes the lock on */
byte phase[3];
byte token[3];
bit valid[3];          /* the provisional lease has not ended on the client's clock */
bit extended[3];
byte highest;
short issued;          /* the set of tokens */
bit unique = 1, exclusive = 1, monotone = 1;
hidden byte b;

#include "common.pml"

#define AT(a, i) [(a) * N + (i)]
#define HAS(a, i) (holder[i] == (a) + 1)
#define BELIEVES(a) (phase[a] == HOLDS && (valid[a] || extended[a]))
#define HAS_RESERVED(a, i) (HAS(a, i) && saved[i] == holder[i] && BIT(reserved, i))
#define IS_OUTLASTING(i) (outlasts[i] && holder[i] == saved[i] && valid[outlasts[i] - 1])
#ifdef UNTIMELY
#define MAY_EXPIRE(a, i) 1
#else
#define MAY_EXPIRE(a, i) (!valid[a] && !BIT(whole[a], i) && !IS_OUTLASTING(i))
#endif
#ifdef ANY_RUN
#define MAY_HAND_OVER(i) 1
#else
#define MAY_HAND_OVER(i) !BIT(restarted, i)
#endif
#ifdef FREE_AT_ONCE
#define MAY_FREE(a, i) 1
#else
#define MAY_FREE(a, i) !(HAS_RESERVED(a, i) && BIT(restarted, i))
#endif

inline forgetReservation(i) {
    reserved = WITHOUT(reserved, i); restarted = WITHOUT(restarted, i); outlasts[i] = 0
}

inline sync(i) {
    if
    :: saved[i] != holder[i] -> saved[i] = holder[i]; forgetReservation(i)
    :: else
    fi
}

inline issue(a, number) {
    printf("MSC: attempt %d has the lock with token %d\n", a, number);
#ifdef UNTIMELY
    unique = !BIT(issued, number);
    assert(unique);
    issued = issued | (1 << number);
#else
    monotone = (number > highest);
    assert(monotone);
    highest = number;
#endif
    token[a] = number
}

inline decide(a, number) {
#ifndef UNTIMELY
    exclusive = !BELIEVES(0) && !BELIEVES(1) && !BELIEVES(2);
    assert(exclusive);
#endif
    issue(a, number);
    phase[a] = HOLDS;
    for (b : 0 .. N - 1) { got AT(a, b) = 0 }
}

inline grant(a, i) {
    holder[i] = a + 1; counter[i]++; savedCounter[i] = counter[i]; sync(i);
    printf("MSC: node %d grants %d to attempt %d\n", i, counter[i], a);
    got AT(a, i) = counter[i]
}

/* If the released lease would end before the new one, the node syncs. */
inline handOver(a, i, endsLater) {
#ifdef COUNT_LATE
    counter[i]++;
#endif
    printf("MSC: node %d hands the lock over to attempt %d with %d\n", i, a, counter[i]);
    holder[i] = a + 1; got AT(a, i) = counter[i];
    if
    :: endsLater -> outlasts[i] = a + 1
#ifdef ANY_TTL
    :: else
#else
    :: else -> sync(i)
#endif
    fi
}

inline extend(a, i) {
    printf("MSC: node %d extends the lease of attempt %d\n", i, a);
    whole[a] = whole[a] | (1 << i);
    extended[a] = extended[a] || valid[a] && SIZE(whole[a]) >= Q
}

inline renew(a, i) {
#ifndef RENEW_TTL
    sync(i);
#endif
    extend(a, i)
}

inline reserve(a, i) {
    sync(i); extend(a, i);
    printf("MSC: node %d reserves the next token\n", i);
#ifndef COUNT_LATE
    counter[i] = token[a] + 1; savedCounter[i] = counter[i];
#endif
    reserved = reserved | (1 << i)
}

inline confirm(i) {
    printf("MSC: node %d confirms 2\n", i);
    counter[i] = 2; savedCounter[i] = 2; confirmed = confirmed | (1 << i);
#ifndef PASS_RESERVED
    forgetReservation(i)
#endif
}

inline free(a, i) {
    printf("MSC: node %d has nothing of attempt %d any more\n", i, a);
    holder[i] = 0; sync(i)
}

inline restart(i) {
    printf("MSC: node %d restarts\n", i);
    holder[i] = saved[i]; counter[i] = savedCounter[i]; restarted = restarted | reserved & (1 << i)
}

inline end(a) {
    printf("MSC: attempt %d ends\n", a);
    phase[a] = GONE; valid[a] = 0; extended[a] = 0; whole[a] = 0; token[a] = 0;
    for (b : 0 .. N - 1) { got AT(a, b) = 0; outlasts[b] = (outlasts[b] == a + 1 -> 0 : outlasts[b]) }
    confirmed = (a == 0 -> 0 : confirmed)
}

#define ASKS(a, i) (phase[a] == WAITS && valid[a] && !got AT(a, i))
#define IS_RELEASED(a, i) (phase[a] == GONE && HAS(a, i))
#define HANDS_OVER(a, next, i) (IS_RELEASED(a, i) && HAS_RESERVED(a, i) && MAY_HAND_OVER(i) && ASKS(next, i))
#define HOLDER(a, i) \
    :: d_step { phase[a] == HOLDS && HAS(a, i) && (counter[i] <= token[a] || HAS_RESERVED(a, i)) -> \
        renew(a, i); SORT } \
    :: d_step { phase[a] == HOLDS && HAS(a, i) && counter[i] <= token[a] && ((a) || token[a] == 1) -> \
        reserve(a, i); SORT } \
    :: d_step { IS_RELEASED(a, i) && MAY_FREE(a, i) -> free(a, i); SORT } \
    :: d_step { HAS(a, i) && MAY_EXPIRE(a, i) -> free(a, i); SORT }
#define WAITER(a, other, i) \
    :: d_step { ASKS(a, i) && !holder[i] -> grant(a, i); SORT } \
    :: d_step { HANDS_OVER(0, a, i) || HANDS_OVER(other, a, i) -> handOver(a, i, 1); SORT } \
    :: d_step { HANDS_OVER(0, a, i) || HANDS_OVER(other, a, i) -> handOver(a, i, 0); SORT } \
    :: d_step { phase[a] == WAITS && valid[a] && got AT(a, i) && SIZE(SET(AGREES_##a, i)) >= Q -> \
        decide(a, got AT(a, i)); SORT }
#define AGREES_1(i, j) (got AT(1, j) == got AT(1, i))
#define AGREES_2(i, j) (got AT(2, j) == got AT(2, i))
#define NODE(i) HOLDER(0, i) HOLDER(1, i) HOLDER(2, i) WAITER(1, 2, i) WAITER(2, 1, i) \
    :: d_step { restart(i); SORT }
#define ATTEMPT(a) \
    :: d_step { valid[a] -> printf("MSC: the time of attempt %d is over\n", a); valid[a] = 0 } \
    :: d_step { phase[a] != GONE -> end(a); SORT }
#define CONFIRMS(i) :: d_step { token[0] == 1 && HAS(0, i) && counter[i] <= 2 -> confirm(i); SORT }

active proctype clients() {
    d_step {
        for (b : 0 .. Q - 1) { holder[b] = 1; saved[b] = 1; counter[b] = 1; savedCounter[b] = 1 }
        phase[0] = HOLDS; token[0] = 1; highest = 1; issued = 1 << 1;
        valid[0] = 1; valid[1] = 1; valid[2] = 1
    }
    /* The other nodes are behind, in step, or hold the lease too. */
    if
    :: skip
    :: counter[N - 1] = 1; savedCounter[N - 1] = 1
    :: counter[N - 1] = 1; savedCounter[N - 1] = 1; holder[N - 1] = 1; saved[N - 1] = 1
    fi;
    do
    ATTEMPT(0) ATTEMPT(1) ATTEMPT(2)
    EACH(NODE)
#ifdef PASSES
    EACH(CONFIRMS)
    :: d_step { token[0] == 1 && BELIEVES(0) && SIZE(confirmed) >= Q -> issue(0, 2) }
#endif
    od
}
