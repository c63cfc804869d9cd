/*
 * Versions of names: a call that writes takes effect only if nobody else has written since its run's read.
 *
 * Each of RUNS runs reads and then writes; run 0 writes CALLS times. Checked calls do not exclude each other by their
 * lock here, so a lease may expire at any moment. A request of a call may land at any time between the journal's
 * `called` and the call's end, and only the first one has an effect.
 *
 *   LOSSES    how many messages are lost, or ANY  CRASHES   so many runs may lose their first worker
 *   LATE      how many messages come late         PAUSES    that worker only sleeps, and goes on as a former owner
 *   EXPIRIES  how many stamps expire              RESTART   a node goes back to old stamps, or to none
 *   PLAIN     a plain holder of the lock writes   FORGETS   that node loses claims too
 *   NEEDS     there are two names. Each run writes one, and so many runs need the other one unchanged
 *   TRIES     how many claims a worker may send   BLIND     run 1 writes without a read
 *
 * Assumptions that can be taken away: UNTIMELY (beside a plain holder, a request lands after its lease); LANDS_LATE (a
 * request lands after its call was settled).
 *
 * Each node keeps a random stamp for a name, and a run reads the stamps before its tool reads. A call that writes first
 * stores a claim on the nodes. It goes on only if it meets no claim of another call, and a majority still has the
 * stamps that its run read. Once the journal has the end of the call, any run may close the claim. The stamp then
 * becomes the claim's id, if the mark that the claim left beside the stamp is still there. Any run may also close a
 * claim that no journal has, once its worker has lost the run. A plain holder only takes the lock, and its grant
 * deletes the stamp and the marks.
 *
 *   notLost    no effect rests on a read of its name that another's effect has overtaken
 *   notSkewed  the same for a name that the call only needs unchanged
 *   truthful   a call never reports a conflict without an effect if an earlier attempt had one
 *   founded    a conflict has a cause: another's write, or a fault. A refused attempt, the run's own write and a crash
 *              after `called` are none
 *   quiet      a person is asked only if an attempt was allowed to act
 *   progress   two calls never wait for each other's claims
 *
 * Rules that can be taken away:
 *   LOOK_FIRST         the tool reads before the version is read
 *   ONE_MATCH          one matching node is enough
 *   ONE_STAMP          a stamp from one node counts at any node
 *   MISSING_MATCHES    a missing stamp matches
 *   NO_INCARNATION     the version lacks the node's incarnation
 *   FRESH_IS_ID        a claim gives its own id to a name without a stamp
 *   CLAIM_EXPIRES      a claim ends with its worker, although the outcome is unknown
 *   CLOSE_ANY_OWNER    a run closes a claim that its worker may still record
 *   READS_UNCHECKED    the `reads` of a writing call are not checked
 *   READS_UNCLAIMED    they are checked, but not claimed
 *   GRANT_KEEPS        a plain grant keeps the stamp
 *   STAMP_UNDER_PLAIN  a node answers a stamp while a plain holder has the lock
 *   MARK_UNDER_PLAIN   a claim leaves its mark while a plain holder has the lock
 *   IGNORE_MARK        a close sets the stamp although the mark is gone
 *   NO_LEASE_CHECK     the caller does not check its lease after the claim
 *   NO_QUESTION        a conflict of a second attempt counts as "nothing happened"
 *   CLOSE_FIRST        the claim is closed before the journal has the end
 *   REFUSAL_WRITES     a refused attempt changes the stamp
 *   ONE_MARK           a claim replaces the marks of other claims
 *   NO_OWN_VERSION     a run keeps its old version after its own write
 *   FIRST_MAJORITY     reads and claims use only the first majority of answers
 *   CALLED_FIRST       the journal has `called` before the claim
 *   KEEP_LEFT          nobody closes the claims that a lost worker never recorded
 */
#define N 3
#define Q 2
#ifndef RUNS
#define RUNS 2
#endif
#ifndef CALLS
#define CALLS 1
#endif
#ifndef TRIES
#define TRIES 2
#endif
#ifndef CRASHES
#define CRASHES 0
#endif
#define ANY 255
#ifndef LOSSES
#define LOSSES 0
#endif
#ifndef LATE
#define LATE 0
#endif
#ifndef EXPIRIES
#define EXPIRIES 0
#endif
#ifdef NEEDS
#define NAMES 2
#define WRITES(r, name) ((name) == (r))
#define USES(r, name) (WRITES(r, name) || (r) < NEEDS)
#else
#define NAMES 1
#define WRITES(r, name) true
#define USES(r, name) true
#endif

#ifdef BLIND
#define READS(r) ((r) == 0)
#else
#define READS(r) true
#endif

/* A claim's id is a number below 12, and a set of claims has a bit for each. A run has two workers, 0 and 1. */
#define ID(r, worker, try) ((r) * 6 + (worker) * 3 + (try))
#define OF_RUN(r) (63 << (r) * 6)
#define OF_CALL(r, call) (OF_RUN(r) & (ofSecondCall ^ ((call) - 1)))
#define WRITERS(name) (NAMES == 1 -> 4095 : OF_RUN(name))

/* Random texts never repeat, so each origin of a stamp has a number of its own. 0 is no stamp. */
#define WRITTEN_BY(id) (1 + (id))
#define FRESH_OF_READ(r) (30 + (r))
#ifdef FRESH_IS_ID
#define FRESH_OF_CLAIM(id) WRITTEN_BY(id)
#else
#define FRESH_OF_CLAIM(id) (16 + (id))
#endif
#ifdef NO_INCARNATION
#define PAIR(text, restarts, node) (text)
#else
#define PAIR(text, restarts, node) ((text) + 64 * HAS(restarts, node))
#endif

#define HAS(set, member) ((set) >> (member) & 1)
#define IS_MAJORITY(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) >= Q)
#define AT(name, node) ((name) * N + (node))
#define VERSION(r, name, node) version[(r) * NAMES * N + AT(name, node)]
#define EACH_NAME for (name : 0 .. NAMES - 1)

mtype = { TAKE, LOOK, READ, LOCK, CLAIM, DECIDE, CALL, END, CLOSE, REFUSE, OVER };

/* The nodes. `restarted`, `plain` and `leased` are sets of nodes; the last two say who holds the lock there. */
byte stamp[NAMES * N];
short marks[NAMES * N], claims[NAMES * N];
byte restarted, plain, leased;

/* The journals: the owner, the number of calls that have ended, the claims that came with `called`, the versions.
 * `checking` is the set of claims whose worker still owns the run and may yet record them. */
byte owner[2], ended[2];
short called, checking, ofSecondCall;
byte version[2 * NAMES * N];

/* The message that is late, and how many were late or lost. */
mtype lateKind;
byte lateNode, lateRun, lateId, lateMessages, losses;
short lateIds, lateWritten;

/* What only the checker knows. `overtaken` is the set of names that others have written since the run's read. */
byte overtaken[2];
bool hasLanded[2], hasPassed[2], hasMetWriter[2], waitsWithClaims[2], hasFault = LOSSES == ANY, isCovered;
bool notLost = true, notSkewed = true, truthful = true, founded = true, quiet = true, progress = true;

/* Scratch values, which no step leaves to the next. */
hidden byte name, other, answer;
hidden short foreign;

#ifdef STAMP_UNDER_PLAIN
#define WITHHOLDS_STAMP(node) false
#else
#define WITHHOLDS_STAMP(node) HAS(plain, node)
#endif

inline dropStamp(place) { stamp[place] = 0; marks[place] = 0 }

inline answerStamp(node, fresh) {
    answer = 0;
    if
    :: WITHHOLDS_STAMP(node)
    :: else ->
       if
       :: stamp[AT(name, node)] == 0 -> stamp[AT(name, node)] = fresh
       :: else
       fi;
       answer = PAIR(stamp[AT(name, node)], restarted, node)
    fi
}

inline storeClaim(node, r, id) {
    if
#if defined(ONE_MARK)
    :: WRITES(r, name) -> marks[AT(name, node)] = 1 << id
#elif defined(MARK_UNDER_PLAIN)
    :: WRITES(r, name) -> marks[AT(name, node)] = marks[AT(name, node)] | 1 << id
#else
    :: WRITES(r, name) && !HAS(plain, node) -> marks[AT(name, node)] = marks[AT(name, node)] | 1 << id
#endif
    :: else
    fi;
    if
#ifdef READS_UNCLAIMED
    :: !WRITES(r, name)
#endif
    :: else -> claims[AT(name, node)] = claims[AT(name, node)] | 1 << id
    fi
}

/* `written` are those of `ids` that are closed as a write. They belong to one call, and the highest is its last. */
inline closeClaims(node, ids, written) {
    EACH_NAME {
        if
        :: claims[AT(name, node)] & written & WRITERS(name) ->
           other = 0;
           do
           :: written >> other > 1 -> other++
           :: else -> break
           od;
#ifdef IGNORE_MARK
           stamp[AT(name, node)] = WRITTEN_BY(other);
#else
           stamp[AT(name, node)] = (HAS(marks[AT(name, node)], other) -> WRITTEN_BY(other) : 0);
#endif
           marks[AT(name, node)] = 0
        :: else -> marks[AT(name, node)] = marks[AT(name, node)] & ~ids
        fi;
        claims[AT(name, node)] = claims[AT(name, node)] & ~ids
    }
}

/* A node executes the worker's request, and the worker gets the answer. */
inline exchange() {
    if
    :: step == READ ->
       printf("MSC: run %d reads the version at node %d\n", r, node);
       EACH_NAME {
           if
           :: USES(r, name) ->
              answerStamp(node, FRESH_OF_READ(r));
              VERSION(r, name, node) = (isHeard -> answer : 0)
           :: else
           fi
       }
    :: step == CLAIM ->
       printf("MSC: claim %d of run %d reaches node %d\n", id, r, node);
       EACH_NAME {
           if
#ifdef READS_UNCHECKED
           :: WRITES(r, name) ->
#else
           :: USES(r, name) ->
#endif
#ifdef MISSING_MATCHES
              matches = matches | (stamp[AT(name, node)] == 0) << AT(name, node);
#endif
              answerStamp(node, FRESH_OF_CLAIM(id));
              if
              :: isHeard ->
#ifdef ONE_STAMP
                 for (other : 0 .. N - 1) {
                     matches = matches | (answer && answer == VERSION(r, name, other)) << AT(name, node)
                 };
#endif
                 matches = matches | (answer && answer == VERSION(r, name, node)) << AT(name, node);
                 seen = seen | claims[AT(name, node)] & (WRITES(r, name) -> 4095 : WRITERS(name))
              :: else
              fi;
              storeClaim(node, r, id)
           :: else -> matches = matches | 1 << AT(name, node)
           fi
       };
       answered = answered | isHeard << node;
       incarnations = incarnations | restarted & 1 << node
    :: step == CLOSE ->
       printf("MSC: run %d closes the claims with bits %d at node %d, as written: %d\n", r, ids, node, written);
       closeClaims(node, ids, written)
    fi;
    skip /* A loop must not be the last statement of a d_step. */
}

inline close(which, wrote, then) { ids = which; written = wrote; after = then; step = (ids -> CLOSE : then) }

inline forgetAnswers() { seen = 0; matches = 0; answered = 0; incarnations = 0 }

inline endCall() {
    ended[r]++;
    hasPassed[r] = false;
#ifndef NO_OWN_VERSION
    for (other : 0 .. NAMES * N - 1) { version[r * NAMES * N + other] = 0 };
#endif
#ifndef LANDS_LATE
    hasLanded[r] = false
#endif
}

#define OWN OF_CALL(r, call)
#define ENDED_OF(r) (ended[r] == 0 -> 0 : (ended[r] == 1 -> OF_CALL(r, 0) : OF_RUN(r)))
#ifdef ONE_MATCH
#define IS_CURRENT(name) (matches >> (name) * N & 7)
#else
#define IS_CURRENT(name) IS_MAJORITY(matches >> (name) * N)
#endif
/* The claims that no journal has, and that can never lead to an effect. Anybody may close them. */
#if defined(KEEP_LEFT)
#define LEFT 0
#elif defined(CLOSE_ANY_OWNER)
#define LEFT (~called)
#else
#define LEFT (~called & ~checking)
#endif
#ifdef REFUSAL_WRITES
#define REFUSED (1 << id)
#else
#define REFUSED 0
#endif

/* Leaves in `foreign` the claims to close for the first rival: a left one, all of a call that has ended, or none. */
inline judgeRival() {
    other = 0;
    do
    :: !HAS(seen & ~OWN, other) -> other++
    :: else -> break
    od;
    if
    :: HAS(called, other) ->
       foreign = called & OF_CALL(other / 6, HAS(ofSecondCall, other)) & ENDED_OF(other / 6)
    :: else ->
       foreign = 1 << other & (LEFT | ENDED_OF(other / 6));
       hasFault = hasFault || foreign && other % 6 / 3 != owner[other / 6]
    fi
}

inline decide() {
    if
    :: !IS_MAJORITY(answered) -> close(1 << id, 0, LOCK)
#if defined(PLAIN) && !defined(NO_LEASE_CHECK)
    :: IS_MAJORITY(answered) && !leased -> close(1 << id, 0, LOCK)
#endif
    :: else ->
       if
       :: seen & ~OWN ->
          printf("MSC: run %d is blocked by the claims with bits %d\n", r, seen & ~OWN);
          judgeRival();
          /* Two calls that wait for each other, and both keep claims that nobody may close, wait for ever. */
          waitsWithClaims[r] = (owner[r] == me -> !foreign && seen & OWN & ~LEFT : waitsWithClaims[r]);
          progress = !(waitsWithClaims[0] && waitsWithClaims[1]);
          assert(progress);
          close(1 << id | foreign, foreign | REFUSED * !foreign, LOCK)
       :: else ->
          if
          :: !READS(r) || IS_CURRENT(0) && IS_CURRENT(NAMES - 1) ->
             /* The call adopts what its earlier attempts have left. */
             hasPassed[r] = true; isCovered = true; ids = seen; after = CALL; step = CALL
          :: else -> close(1 << id, REFUSED, REFUSE)
          fi
       fi
    fi;
    seen = 0; matches = 0;
    if
    :: after != CALL || r == 1 || call == CALLS - 1 -> forgetAnswers()
    :: else
    fi
}

inline refuse() {
    printf("MSC: run %d has a conflict\n", r);
    founded = hasMetWriter[r] || hasFault;
    assert(founded);
    if
#ifndef NO_QUESTION
    :: called & OWN & ~(1 << id) ->
       printf("MSC: a person settles the call of run %d\n", r);
       quiet = hasPassed[r];
       assert(quiet)
#endif
    :: else -> truthful = !hasLanded[r]; assert(truthful)
    fi;
    endCall();
    ended[r] = 2;
    close(called & OWN, called & OWN, OVER)
}

inline recordEnd() {
    printf("MSC: the journal of run %d has the end of call %d\n", r, call);
    endCall();
#ifndef NO_OWN_VERSION
    for (other : 0 .. N - 1) {
        VERSION(r, 0, other) = (HAS(answered, other) -> PAIR(WRITTEN_BY(id), incarnations, other) : 0)
    };
#endif
    forgetAnswers()
}

proctype Worker(byte r; byte me) {
    mtype step = TAKE, after;
    byte node, call, tries, id, matches, answered, incarnations;
    short seen, ids, written;
    bool isHeard = true;
end:
    do
    :: d_step {
           step == TAKE && owner[r] == me ->
           /* A write counts as a cause of conflicts until it is closed. Its closes reach the last node last. */
           hasMetWriter[r] = (me -> hasMetWriter[r]
                                 : LOSSES != ANY && (claims[N - 1] | claims[NAMES * N - 1]) & called);
#ifdef LOOK_FIRST
           overtaken[r] = (me -> overtaken[r] : 0);
#endif
           step = (me || !READS(r) -> LOCK : READ)
       }
    /* Requests reach the nodes one by one. */
    :: atomic {
           step == READ || step == CLAIM || step == CLOSE ->
           if
           :: d_step { exchange() }
#ifdef FIRST_MAJORITY
           :: step != CLOSE && isHeard && node == (step == READ -> 2 : 0) ->
              d_step { isHeard = false; exchange(); isHeard = true; printf("MSC: the run does not wait for this\n") }
#endif
           :: losses < LOSSES -> losses = losses + (LOSSES != ANY); hasFault = true
           :: lateMessages < LATE && !lateKind ->
              lateMessages++; hasFault = true;
              lateKind = step; lateNode = node; lateRun = r; lateId = id; lateIds = ids; lateWritten = written
           fi;
           node = (node + 1) % N;
           if
           :: node == 0 && step == READ -> step = LOOK
           :: node == 0 && step == CLAIM -> step = DECIDE
           :: node == 0 && step == CLOSE -> step = after; ids = 0; written = 0; checking = checking & ~(1 << id)
           :: else
           fi
       }
    :: d_step {
           step == LOOK ->
#ifndef LOOK_FIRST
           printf("MSC: the tool of run %d reads\n", r);
           overtaken[r] = 0;
#endif
           step = LOCK
       }
    :: atomic {
           step == LOCK && owner[r] == me && tries < TRIES && ended[r] < (r -> 1 : CALLS) && !IS_MAJORITY(plain) ->
#ifdef PLAIN
           if
           :: !(plain & 3) -> leased = 3
           :: !(plain & 5) -> leased = 5
           :: !(plain & 6) -> leased = 6
           fi;
           isCovered = false;
#endif
           call = ended[r]; id = ID(r, me, tries); tries++;
           ofSecondCall = ofSecondCall | call << id;
           checking = checking | 1 << id;
           waitsWithClaims[r] = false;
#ifdef CALLED_FIRST
           called = called | 1 << id;
           hasMetWriter[1 - r] = true;
#endif
           after = 0; step = CLAIM
       }
    :: d_step { step == DECIDE -> decide() }
    /* The next three steps write to the journal, which refuses a former owner. */
    :: d_step {
           step == CALL && owner[r] == me ->
           printf("MSC: the journal of run %d has `called`, with claim %d\n", r, id);
           called = called | ids | 1 << id;
           ids = 0; checking = checking & ~(1 << id);
           hasMetWriter[1 - r] = LOSSES != ANY;
           step = END
       }
    :: d_step { step == REFUSE && owner[r] == me -> refuse() }
#ifdef CLOSE_FIRST
    :: d_step { step == END && hasLanded[r] && after != END -> close(called & OWN, called & OWN, END) }
    :: d_step { step == END && after == END && owner[r] == me -> recordEnd(); step = LOCK }
#else
    :: d_step { step == END && hasLanded[r] && owner[r] == me -> recordEnd(); close(called & OWN, called & OWN, LOCK) }
#endif
    :: d_step {
           r < CRASHES && owner[r] == 0 && me == 0 && tries > 0 ->
           printf("MSC: a second worker takes run %d\n", r);
           owner[r] = 1; waitsWithClaims[r] = false; checking = checking & ~OF_RUN(r);
#ifdef CLAIM_EXPIRES
           for (node : 0 .. N - 1) { closeClaims(node, OF_RUN(r), called) };
           hasFault = true;
#endif
#ifdef PAUSES
           hasFault = true
#else
           forgetAnswers(); node = 0; call = 0; tries = 0; id = 0; ids = 0; written = 0; after = 0; step = OVER
#endif
       }
    od
}

#ifdef LANDS_LATE
#define IS_SENT(r) (called & OF_RUN(r))
#else
#define IS_SENT(r) (ended[r] < 2 && called & OF_CALL(r, ended[r]))
#endif
#if defined(PLAIN) && !defined(UNTIMELY)
#define MAY_LAND(r) (IS_SENT(r) && hasPassed[r] && !hasLanded[r] && isCovered)
#elif defined(LANDS_LATE)
#define MAY_LAND(r) (IS_SENT(r) && !hasLanded[r])
#else
#define MAY_LAND(r) (IS_SENT(r) && hasPassed[r] && !hasLanded[r])
#endif

inline land(r) {
    printf("MSC: the call of run %d has its effect\n", r);
    hasLanded[r] = true;
    EACH_NAME {
        if
        :: WRITES(r, name) ->
           notLost = !(READS(r) && HAS(overtaken[r], name));
           overtaken[1 - r] = overtaken[1 - r] | 1 << name
        :: else -> notSkewed = !(USES(r, name) && HAS(overtaken[r], name))
        fi
    };
    assert(notLost);
    assert(notSkewed)
}

proctype Service() {
end:
    do
    :: d_step { MAY_LAND(0) -> land(0) }
    :: d_step { MAY_LAND(1) -> land(1) }
    od
}

#ifdef PLAIN
/* Its lease holds: it has the lock at a majority when it writes. Some of its grants may stay for long. */
proctype PlainHolder() {
    byte node, granted;
    bool hasWritten;
end:
    do
    :: atomic {
           select (node : 0 .. N - 1);
           if
           :: !hasWritten && !HAS(granted | leased, node) ->
              printf("MSC: node %d grants the lock to the plain holder\n", node);
              granted = granted | 1 << node; plain = plain | 1 << node; hasFault = true;
#ifndef GRANT_KEEPS
              dropStamp(node)
#endif
           :: HAS(plain, node) ->
              printf("MSC: the plain holder's lock ends at node %d\n", node);
              plain = plain & ~(1 << node)
           :: else
           fi;
           node = 0
       }
    :: d_step {
           !hasWritten && IS_MAJORITY(plain) ->
           printf("MSC: the plain holder writes\n");
           hasWritten = true; granted = 0; overtaken[0] = 1
       }
    :: d_step { leased -> printf("MSC: the lease of run 0 ends\n"); leased = 0; isCovered = false }
    od
}
#endif

proctype Faults() {
    byte place, expiries, keptNode, keptStamp;
    short keptMarks, keptClaims;
end:
    do
    :: d_step {
           lateKind ->
           printf("MSC: a late %e of run %d reaches node %d\n", lateKind, lateRun, lateNode);
           if
           :: lateKind == CLOSE -> closeClaims(lateNode, lateIds, lateWritten)
           :: else ->
              EACH_NAME {
                  if
                  :: USES(lateRun, name) && lateKind == READ -> answerStamp(lateNode, FRESH_OF_READ(lateRun))
                  :: USES(lateRun, name) && lateKind == CLAIM ->
                     answerStamp(lateNode, FRESH_OF_CLAIM(lateId));
                     storeClaim(lateNode, lateRun, lateId)
                  :: else
                  fi
              }
           fi;
           lateKind = 0; lateNode = 0; lateRun = 0; lateId = 0; lateIds = 0; lateWritten = 0
       }
    :: atomic {
           expiries < EXPIRIES ->
           select (place : 0 .. NAMES * N - 1);
           printf("MSC: the stamp at node %d expires\n", place % N);
           expiries++; hasFault = true; dropStamp(place); place = 0
       }
#ifdef RESTART
    :: atomic {
           !restarted ->
           select (keptNode : 0 .. N - 1);
           keptStamp = stamp[keptNode]; keptMarks = marks[keptNode]; keptClaims = claims[keptNode]
       }
    :: d_step {
           !restarted ->
           printf("MSC: node %d restarts with stamp %d\n", keptNode, keptStamp);
           restarted = 1 << keptNode; hasFault = true;
           stamp[keptNode] = keptStamp; marks[keptNode] = keptMarks;
#ifdef FORGETS
           claims[keptNode] = keptClaims;
#else
           claims[keptNode] = claims[keptNode] | keptClaims;
#endif
           keptNode = 0; keptStamp = 0; keptMarks = 0; keptClaims = 0
       }
#endif
    od
}

init {
    byte r;
    atomic {
        for (r : 0 .. RUNS - 1) {
            run Worker(r, 0);
            if
            :: r < CRASHES -> run Worker(r, 1)
            :: else
            fi
        };
        run Service();
#ifdef PLAIN
        run PlainHolder();
#endif
        run Faults()
    }
}
