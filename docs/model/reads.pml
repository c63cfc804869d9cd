/*
 * What a write may rest on when it has no current version: the nodes' clocks, or a repeated read.
 *
 * versions.pml shows that a claim keeps other checked writers out, so one flag stands for locks and claims here. A run
 * reads a list, and later writes one name below its prefix. With EXACT it reads that name itself.
 *
 *   WRITES  how often another run writes the name   PLAIN    the other one is a plain holder of the lock
 *   EXPIRY  a version expires                       SWEEP    a node deletes the name's idle counter
 *   WHOLE   a node restarts with all of its data    LOSSY    a node restarts with its first state
 *   USED    the name has been locked before         ONCE     the read cannot be repeated
 *
 * A list advances each node's clock before its tool reads. A node notes its clock when it gives a name a new stamp. For
 * a name without a counter it notes 0 and its floor. The write looks at the name before it takes the lock, and goes on
 * if a majority knows that the name is older than the list. If not, it repeats the read under the lock.
 *
 *   notLost  the effect rests on the value that the name has
 *   founded  without another writer, a read that can be repeated is never refused
 *   cheap    without a writer and a loss, no read is repeated or refused
 *
 * Rules that can be taken away:
 *   LOOK_FIRST      the tool reads before the clocks are read
 *   ONE_NODE        one node's word is enough
 *   IGNORE_COUNTER  a name without a version counts as never written
 *   IGNORE_FLOOR    a name without a counter does, although the floor has risen
 *   KEEP_EPOCH      a node that has lost data keeps its epoch
 *   DROP_UNSYNCED   the disk lacks the deletion of a version at a plain grant
 *   REPEAT_EARLY    the read is repeated before the lock is taken
 *   NO_REPEAT       an unknown version is a conflict
 *   NO_FIRST_LOOK   the write takes its lock before it looks at the name
 *   NEW_EPOCH       a node with all of its data begins a new epoch
 */
#define N 3
#ifndef WRITES
#define WRITES 0
#endif
#ifdef ONE_NODE
#define Q 1
#else
#define Q 2
#endif

/* The nodes. Stamps never repeat, so `drawn` counts them. `held` is the set of nodes at which the lock is granted. */
byte stamp[N], since[N], above[N], counter[N], floors[N], clocks[N] = 1, epoch[N], drawn[N], stampOnDisk[N];
byte held, value;
bool isLocked, isPlain, hasLoss;
bool notLost = true, founded = true, cheap = true;

#define HAS(set, member) ((set) >> (member) & 1)
#define WITHHOLDS(node) (isPlain && HAS(held, node))

inline newStamp(node, time, floor) {
    drawn[node]++;
    stamp[node] = drawn[node];
    stampOnDisk[node] = stamp[node];
    since[node] = time;
    above[node] = floor
}

inline look(node) {
    if
    :: stamp[node] == 0 && !WITHHOLDS(node) ->
       if
#ifdef IGNORE_COUNTER
       :: !HAS(held, node) -> newStamp(node, 0, floors[node])
#else
       :: counter[node] == 0 -> newStamp(node, 0, floors[node])
#endif
       :: else -> newStamp(node, clocks[node], 0)
       fi
    :: else
    fi
}

inline grant(node) {
    counter[node] = (counter[node] > floors[node] -> counter[node] : floors[node]) + 1;
    held = held | 1 << node
}

/* Visits a majority or all nodes, one after the other. */
#define EACH_BUT(missed) select (missed : 0 .. N); for (node : 0 .. N - 1)

proctype Other() {
    byte node, missed;
    do
    :: atomic { value < WRITES && !isLocked -> isLocked = true };
#ifdef PLAIN
       isPlain = true;
#endif
       EACH_BUT(missed) {
           d_step {
               if
               :: node != missed ->
                  printf("MSC: node %d grants the lock to the other writer\n", node);
                  grant(node);
                  if
                  :: isPlain ->
                     stamp[node] = 0;
#ifndef DROP_UNSYNCED
                     stampOnDisk[node] = 0
#endif
                  :: else -> look(node)
                  fi
               :: else
               fi
           }
       };
       value++;
       printf("MSC: the other writer writes\n");
       for (node : 0 .. N - 1) {
           d_step {
               if
               :: node != missed && !isPlain -> newStamp(node, clocks[node], 0)
               :: else
               fi;
               held = held & ~(1 << node)
           }
       };
       atomic { isLocked = false; isPlain = false; node = 0; missed = 0 }
    :: value == WRITES -> break
    od
}

#ifdef EXACT
#define IS_CURRENT(node) (stamp[node] == read[node])
#elif defined(IGNORE_FLOOR)
#define IS_CURRENT(node) (since[node] < read[node])
#else
#define IS_CURRENT(node) (since[node] < read[node] && above[node] <= readFloor[node])
#endif

proctype Run() {
    byte node, seen, again, current, read[N], readFloor[N], readEpoch[N];
#ifdef LOOK_FIRST
    seen = value;
#endif
    for (node : 0 .. N - 1) {
        d_step {
#ifdef EXACT
            look(node);
            read[node] = (WITHHOLDS(node) -> 0 : stamp[node]);
#else
            clocks[node]++;
            read[node] = clocks[node];
            readFloor[node] = floors[node];
#endif
            readEpoch[node] = epoch[node];
            printf("MSC: the run's read reaches node %d\n", node)
        }
    };
#ifndef LOOK_FIRST
    seen = value;
#endif
#if !defined(EXACT) && !defined(NO_FIRST_LOOK)
    for (node : 0 .. N - 1) { d_step { look(node) } };
#endif
#ifdef REPEAT_EARLY
    again = value;
#endif
    atomic { !isLocked -> isLocked = true };
    for (node : 0 .. N - 1) {
        d_step {
            grant(node);
            look(node);
            current = current + (read[node] != 0 && readEpoch[node] == epoch[node] && IS_CURRENT(node));
            printf("MSC: the run's claim reaches node %d; current at %d so far\n", node, current)
        }
    };
    atomic {
#ifndef REPEAT_EARLY
        again = value;
#endif
        cheap = current >= Q || value > 0 || hasLoss;
        assert(cheap);
        if
        :: current >= Q -> notLost = seen == value
#if !defined(ONCE) && !defined(NO_REPEAT)
        :: current < Q && again == seen -> notLost = seen == value
#endif
        :: else ->
           printf("MSC: the run has a conflict\n");
#ifndef ONCE
           founded = seen != value
#endif
        fi;
        assert(notLost);
        assert(founded)
    }
}

/* Each kind of fault strikes each node at most once. */
proctype Faults() {
    byte node, expired, swept, restarted;
end:
    do
    :: atomic {
           select (node : 0 .. N - 1);
           if
#ifdef EXPIRY
           :: !HAS(expired, node) && stamp[node] ->
              printf("MSC: the version at node %d expires\n", node);
              expired = expired | 1 << node; hasLoss = true; stamp[node] = 0; stampOnDisk[node] = 0
#endif
#ifdef SWEEP
           :: !HAS(swept, node) && counter[node] && !HAS(held, node) ->
              printf("MSC: node %d deletes the counter\n", node);
              swept = swept | 1 << node; hasLoss = true; floors[node] = counter[node]; counter[node] = 0
#endif
#ifdef WHOLE
           :: !HAS(restarted, node) && !isLocked ->
              printf("MSC: node %d restarts with its data\n", node);
              restarted = restarted | 1 << node; stamp[node] = stampOnDisk[node];
#ifdef NEW_EPOCH
              epoch[node]++
#endif
#endif
#ifdef LOSSY
           :: !HAS(restarted, node) && !isLocked ->
              printf("MSC: node %d restarts with its first state\n", node);
              restarted = restarted | 1 << node; hasLoss = true;
              stamp[node] = (drawn[node] > 0); since[node] = 0; above[node] = 0; counter[node] = 0;
#ifndef KEEP_EPOCH
              epoch[node]++
#endif
#endif
           :: true
           fi;
           node = 0
       }
    od
}

init {
    byte node;
    atomic {
#ifdef USED
        for (node : 0 .. N - 1) { counter[node] = 1 };
        hasLoss = true;
#endif
        run Run();
        run Other();
        run Faults()
    }
}
