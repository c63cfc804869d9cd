/*
 * The witness: marks on the lock nodes keep a run from repeating an effect that the store has forgotten.
 *
 * One run wants CALLS calls with an effect, one after the other. A activations of workers take it, each at any moment,
 * and each may sleep for any time between two steps. The store may go back to any earlier state, its record of the
 * owner included.
 *
 *   N            lock nodes                      STORE_FORGETS  how often the store goes back
 *   A            activations                     NODE_FORGETS   how often a lock node loses its marks
 *   EVERY_NODE   each mark reaches all nodes at once, as it does while all of them work and no worker is frozen
 *
 * Rules that can be taken away: NO_MARKS; MINORITY (one answer too few); READ_AT_TAKE (marks are read when the run is
 * taken, and written blindly); MARK_FIRST (the mark is written before the journal).
 *
 *   once   no call has its effect twice without a question
 *   quiet  the witness asks nothing while the store forgets nothing
 */
#ifndef N
#define N 3
#endif
#ifndef A
#define A 3
#endif
#ifndef CALLS
#define CALLS 2
#endif
#ifndef STORE_FORGETS
#define STORE_FORGETS 0
#endif
#ifndef NODE_FORGETS
#define NODE_FORGETS 0
#endif
#ifdef MINORITY
#define Q (N / 2)
#else
#define Q (N / 2 + 1)
#endif

/* A call of an activation is one bit, in the journal and among the marks. */
#define BIT(activation, call) (1 << ((activation) * CALLS + (call)))
#define NOBODY 255

byte marks[N];
byte journal, length, owner = NOBODY;
byte keptJournal, keptLength, keptOwner = NOBODY;
byte storeLosses, nodeLosses;
/* The calls that have had their effect without a question. */
byte effects;
bool isMarking;
bool once = true, quiet = true;

inline commit() {
    atomic {
        if
        :: owner == me && length == call -> journal = journal | BIT(me, call); length++
        :: else -> goto over
        fi;
        printf("MSC: worker %d records call %d in the journal\n", me, call)
    }
}

/* Requests reach the nodes one by one, and the worker may use any Q of the answers. */
inline round(writes, reads) {
#ifdef EVERY_NODE
    atomic { !isMarking -> isMarking = true }
#endif
    do
    :: atomic {
           node < N ->
           if
           :: writes -> marks[node] = marks[node] | BIT(me, call)
           :: else
           fi;
           if
           :: answers < Q ->
              answers++;
              if
              :: reads -> seen = seen | marks[node]
              :: else
              fi
           :: N - node > Q - answers
           fi;
           printf("MSC: worker %d reaches node %d\n", me, node);
           node++
       }
#ifndef EVERY_NODE
    :: atomic { node < N && N - node > Q - answers -> node++ }
#endif
    :: atomic { node == N -> node = 0; answers = 0; isMarking = false; break }
    od
}

proctype Worker(byte me) {
    byte call, known, seen, node, answers;
    /* A call that the journal shows as begun is never made again without a question, so the worker goes on behind it. */
    atomic {
        owner = me; known = journal; call = length;
        printf("MSC: worker %d takes the run, whose journal has %d calls\n", me, length)
    }
#ifdef READ_AT_TAKE
    round(false, true);
#endif
    do
    :: call < CALLS ->
       known = known | BIT(me, call);
#ifndef MARK_FIRST
       commit();
#endif
#ifdef READ_AT_TAKE
       round(true, false);
#elif !defined(NO_MARKS)
       round(true, true);
#endif
#ifdef MARK_FIRST
       commit();
#endif
       atomic {
           if
           :: seen & ~known ->
              /* Only the owner can record a question. */
              quiet = owner != me || storeLosses > 0;
              printf("MSC: worker %d finds a mark that its journal lacks, and asks\n", me);
              assert(quiet);
              goto over
           :: else ->
              once = !(effects & (1 << call));
              effects = effects | (1 << call);
              printf("MSC: call %d of worker %d has its effect\n", call, me);
              assert(once);
              call++
           fi
       }
    :: else -> break
    od;
over:
    atomic { call = 0; known = 0; seen = 0 }
}

proctype Faults() {
    byte node;
end:
    do
    :: atomic { storeLosses < STORE_FORGETS -> keptJournal = journal; keptLength = length; keptOwner = owner }
    :: atomic {
           storeLosses < STORE_FORGETS ->
           storeLosses++; journal = keptJournal; length = keptLength; owner = keptOwner;
           printf("MSC: the store goes back to a journal with %d calls\n", length)
       }
    :: atomic {
           nodeLosses < NODE_FORGETS ->
           select (node : 0 .. N - 1);
           nodeLosses++; marks[node] = 0;
           printf("MSC: node %d loses its marks\n", node);
           node = 0
       }
    od
}

init {
    byte activation;
    atomic {
        for (activation : 0 .. A - 1) { run Worker(activation) };
        run Faults()
    }
}
