#!/usr/bin/env bash
# Checks the model of the lock protocol in every variant, and prints what came out.
#
#   docs/model/run.sh              all variants: about 20 minutes, up to 2 GB of memory
#   docs/model/run.sh --short      those that together need less than a minute
#   docs/model/run.sh --show NAME  the shortest counterexample of one variant, step by step
#
# A counterexample counts attempts and nodes from 0. To see every variable in it, give Spin the variant's definitions:
#
#   spin -a -DNAMED -DA=2 -DNO_HOLDER holdfast.pml && gcc -O2 -DSAFETY -DREACH -o pan pan.c && ./pan -m200000 -i
#   spin -t -p -g -DNAMED -DA=2 -DNO_HOLDER holdfast.pml
#
# Fails when a variant does not end as expected: a property that must hold is violated, one that must be violated is
# not, or a search ended before it had seen every state.
set -euo pipefail
cd "$(dirname "$0")"
jobs="${JOBS:-2}"

# name | short or long | what must come out: "holds", or the property that must be violated | definitions
# A variant whose name begins like a model's file, such as "line", is of that file; the others are of holdfast.pml.
variants="
readers-3            | long  | holds      | -DA=3 -DOPERATIONS
protocol             | short | holds      | -DA=2 -DWRITES -DORDER
protocol-3           | long  | holds      | -DA=3
extend-forget        | long  | holds      | -DA=2 -DEXTENDS=1 -DFORGETS=1
protocol-5-nodes     | long  | holds      | -DN=5 -DA=2 -DWRITES -DORDER
strict-no-holder     | long  | holds      | -DA=2 -DNO_HOLDER -DSTRICT
strict-order         | short | ordered    | -DA=2 -DNO_HOLDER -DSTRICT -DORDER
timely               | long  | holds      | -DA=2 -DTIMELY
timely-3             | long  | holds      | -DA=3 -DTIMELY
no-confirm           | short | unique     | -DA=2 -DNO_CONFIRM
no-confirm-order     | long  | monotone   | -DA=3 -DNO_CONFIRM -DONLY_M
no-holder            | short | unique     | -DA=2 -DNO_HOLDER
no-fence             | short | notStale   | -DA=2 -DWRITES -DNO_FENCE
untimely-exclusion   | long  | exclusive  | -DA=2 -DUNTIMELY
forget-at-once       | long  | unique     | -DA=2 -DFORGETS=1 -DADMISSION=AT_ONCE
forget-wait-only     | long  | unique     | -DA=2 -DFORGETS=1 -DADMISSION=WAIT
forget-wait-order    | long  | monotone   | -DA=2 -DFORGETS=1 -DADMISSION=WAIT -DONLY_M
forget-wait-resource | long  | ownFence   | -DA=2 -DFORGETS=1 -DADMISSION=WAIT -DWRITES -DONLY_S
forget-copy-only     | long  | unique     | -DA=2 -DFORGETS=1 -DADMISSION=COPY
forget-copy-first    | short | unique     | -DA=2 -DFORGETS=1 -DADMISSION=COPY_THEN_WAIT
forget               | short | holds      | -DA=2 -DFORGETS=1
forget-writes        | long  | holds      | -DA=2 -DFORGETS=1 -DWRITES
forget-twice         | long  | holds      | -DA=2 -DFORGETS=2
keep                 | long  | holds      | -DA=2 -DKEEPS=1
unproven             | long  | holds      | -DA=2 -DFORGETS=1 -DKEEPS=2 -DUNPROVEN
unproven-two         | short | unique     | -DA=2 -DFORGETS=2 -DUNPROVEN
extend               | long  | holds      | -DA=2 -DEXTENDS=1
extend-writes        | long  | holds      | -DA=2 -DEXTENDS=1 -DWRITES
extend-timely        | short | holds      | -DA=2 -DEXTENDS=1 -DTIMELY
extend-timely-3      | long  | holds      | -DA=3 -DEXTENDS=1 -DTIMELY
extend-timely-twice  | long  | holds      | -DA=2 -DEXTENDS=2 -DTIMELY
extend-forget-timely | long  | holds      | -DA=2 -DEXTENDS=1 -DFORGETS=1 -DTIMELY
renew-any            | long  | continuous | -DA=2 -DEXTENDS=1 -DONLY_E -DRENEW_ANY
renew-any-timely     | long  | holds      | -DA=2 -DEXTENDS=1 -DTIMELY -DRENEW_ANY
count-repaired       | long  | holds      | -DA=2 -DEXTENDS=1 -DONLY_E -DCOUNT_REPAIRED
count-re-created     | short | continuous | -DA=2 -DEXTENDS=1 -DONLY_E -DCOUNT_REPAIRED -DREPAIR_ABOVE
extend-repair-above  | long  | unique     | -DA=3 -DEXTENDS=1 -DONLY_U -DREPAIR_ABOVE -DNO_LATE
forget-ahead         | long  | holds      | -DA=2 -DFORGETS=1 -DAHEAD -DDROPS=1 -DWRITES
pass                 | short | holds      | -DA=2 -DPASSES
pass-forget          | long  | holds      | -DA=2 -DPASSES -DFORGETS=1
pass-timely          | long  | holds      | -DA=2 -DPASSES -DTIMELY
pass-late            | short | monotone   | -DA=2 -DPASSES -DPASS_LATE
pass-extend          | long  | holds      | -DA=2 -DPASSES -DEXTENDS=1
pass-any             | short | unique     | -DA=2 -DPASSES -DPASS_ANY
pass-no-holder       | long  | unique     | -DA=2 -DPASSES -DNO_HOLDER
drop                 | short | holds      | -DA=2 -DDROPS=1 -DWRITES -DORDER
drop-extend          | long  | holds      | -DA=2 -DDROPS=1 -DEXTENDS=1
drop-only            | long  | unique     | -DA=2 -DDROPS=1 -DDROP_ONLY
drop-held            | long  | continuous | -DA=2 -DDROPS=1 -DDROP_HELD -DEXTENDS=1
names                | short | holds      | -DA=2 -DORDER
names-3              | long  | holds      | -DA=3 -DONE_EACH
names-5-nodes        | long  | holds      | -DN=5 -DA=2
names-drop           | long  | holds      | -DA=2 -DDROPS=1 -DORDER
names-maximum-of-one | short | unique     | -DA=2 -DMAXIMUM_OF_ONE
names-confirm-one    | short | unique     | -DA=2 -DCONFIRM_ONE
names-holder-of-one  | long  | unique     | -DA=2 -DHOLDER_OF_ONE
readers              | short | holds      | -DA=2 -DOPERATIONS -DORDER
readers-5-nodes      | long  | holds      | -DN=5 -DA=2 -DOPERATIONS
readers-forget       | long  | holds      | -DA=2 -DOPERATIONS -DFORGETS=1
readers-shared       | short | steady     | -DA=2 -DOPERATIONS -DSHARED
readers-unraised     | short | holds      | -DA=2 -DOPERATIONS -DORDER -DSHARED -DKEEP_FENCE -DUNSTEADY
readers-unraised-3   | long  | holds      | -DA=3 -DOPERATIONS -DSHARED -DKEEP_FENCE -DUNSTEADY
readers-no-raise     | long  | steady     | -DA=2 -DOPERATIONS -DKEEP_FENCE
readers-no-fence     | long  | notStale   | -DA=2 -DOPERATIONS -DNO_FENCE
readers-no-confirm   | long  | monotone   | -DA=3 -DREAD_UNCONFIRMED -DONLY_M
readers-no-holder    | long  | ordered    | -DA=2 -DORDER -DREAD_STALE
readers-late         | long  | ordered    | -DA=2 -DORDER -DREAD_LATE
readers-ignored      | long  | ordered    | -DA=2 -DORDER -DIGNORE_READERS
readers-extend       | short | holds      | -DA=2 -DEXTENDS=1
readers-extend-twice | long  | holds      | -DA=2 -DEXTENDS=2
readers-extend-forget| long  | holds      | -DA=2 -DEXTENDS=1 -DFORGETS=1
readers-extend-reads | long  | holds      | -DA=2 -DEXTENDS=1 -DOPERATIONS -DORDER
readers-timely       | long  | holds      | -DA=2 -DEXTENDS=2 -DTIMELY
readers-lasting      | short | holds      | -DA=2 -DEXTENDS=1 -DTIMELY -DCALM -DFORGETS=1 -DAHEAD=2
readers-lasting-3    | long  | holds      | -DA=3 -DEXTENDS=1 -DTIMELY -DCALM
readers-below        | short | lasting    | -DA=2 -DEXTENDS=1 -DTIMELY -DCALM -DFORGETS=1 -DAHEAD=2 -DRENEW_BELOW
readers-below-3      | long  | lasting    | -DA=3 -DEXTENDS=1 -DTIMELY -DCALM -DRENEW_BELOW
readers-unsure       | short | continuous | -DA=2 -DEXTENDS=1 -DRENEW_UNSURE
readers-absent       | long  | continuous | -DA=2 -DEXTENDS=1 -DRENEW_ABSENT
readers-repair-above | long  | continuous | -DA=2 -DEXTENDS=2 -DREPAIR_ABOVE
readers-repair-floor | long  | continuous | -DA=2 -DEXTENDS=2 -DFORGETS=1 -DREPAIR_FLOOR
repair               | short | holds      | -DA=1
repair-rivals        | long  | holds      | -DA=2 -DLEVELS=2
repair-forget        | long  | holds      | -DA=1 -DFORGETS=1
repair-timely        | long  | holds      | -DA=1 -DFORGETS=1 -DTIMELY
repair-reader        | long  | holds      | -DA=1 -DREADER -DFORGETS=1
repair-one-node      | long  | continuous | -DA=1 -DONE_NODE
repair-unstored      | short | continuous | -DA=1 -DUNSTORED
repair-raise-any     | long  | continuous | -DA=1 -DRAISE_ANY
repair-old-note      | long  | continuous | -DA=1 -DOLD_NOTE
repair-no-note       | long  | lasting    | -DA=1 -DNO_NOTE
repair-over-counter  | long  | continuous | -DA=1 -DABOVE
repair-below-floor   | long  | continuous | -DA=1 -DFORGETS=1 -DBELOW_FLOOR
repair-reader-alone  | long  | continuous | -DA=1 -DREADER -DONE_NODE
line                 | short | holds      | -DA=2 -DDOWN -DLEAVES -DPAUSES
line-3               | long  | holds      | -DA=3
line-5-nodes         | long  | holds      | -DN=5 -DA=2
line-down            | long  | holds      | -DA=3 -DDOWN
line-leaves          | long  | holds      | -DA=3 -DLEAVES
line-pauses          | long  | holds      | -DA=3 -DPAUSES
line-cut             | long  | holds      | -DA=2 -DDOWN -DCUT
line-several         | long  | holds      | -DA=3 -DSEVERAL
line-nested          | long  | holds      | -DA=3 -DNESTED
line-readers         | long  | holds      | -DA=3 -DREADERS
line-old             | long  | holds      | -DA=3 -DOLD
line-by-arrival      | long  | progress   | -DA=3 -DBY_ARRIVAL
line-draw-one        | long  | fifo       | -DA=2 -DDRAW_ONE
line-draw-first      | long  | fifo       | -DA=3 -DSEVERAL -DDRAW_FIRST
line-no-check        | short | fifo       | -DA=2 -DNO_CHECK
line-drop-at-grant   | long  | fifo       | -DA=3 -DDROP_AT_GRANT
line-no-end          | long  | progress   | -DA=2 -DLEAVES -DNO_END
line-stay-cut        | long  | progress   | -DA=2 -DDOWN -DCUT -DSTAY_CUT
line-no-step-back    | long  | progress   | -DA=3 -DNESTED -DNO_STEP_BACK
handover             | short | holds      | -DA=3 -DDIES
handover-again       | long  | holds      | -DA=3 -DAGAIN
handover-restart     | long  | holds      | -DA=3 -DRESTART
handover-any-owner   | long  | exclusive  | -DA=3 -DAGAIN -DANY_OWNER
handover-any-token   | long  | unique     | -DA=3 -DANY_TOKEN
handover-any-run     | long  | exclusive  | -DA=3 -DRESTART -DANY_RUN
handover-from-news   | long  | exclusive  | -DA=3 -DFROM_NEWS
handover-extend-one  | long  | exclusive  | -DA=3 -DEXTEND_ONE
handover-whole-ttl   | long  | bounded    | -DA=3 -DDIES -DWHOLE_TTL
unsynced             | short | holds      | -DA=3
unsynced-pass        | long  | holds      | -DA=3 -DPASSES
unsynced-untimely    | long  | holds      | -DA=3 -DUNTIMELY
unsynced-count-late  | long  | unique     | -DA=3 -DUNTIMELY -DCOUNT_LATE
unsynced-any-run     | long  | unique     | -DA=3 -DUNTIMELY -DANY_RUN
unsynced-pass-kept   | long  | unique     | -DA=3 -DUNTIMELY -DPASSES -DPASS_RESERVED
unsynced-free-at-once| long  | monotone   | -DA=3 -DFREE_AT_ONCE
unsynced-any-ttl     | long  | monotone   | -DA=3 -DANY_TTL
unsynced-renew-ttl   | long  | exclusive  | -DA=3 -DRENEW_TTL
witness              | short | holds      | -DA=2 -DSTORE_FORGETS=1
witness-twice        | long  | holds      | -DA=2 -DSTORE_FORGETS=2
witness-3            | long  | holds      | -DA=3 -DCALLS=1 -DSTORE_FORGETS=1
witness-5-nodes      | long  | holds      | -DN=5 -DA=2 -DCALLS=1 -DSTORE_FORGETS=1
witness-nodes-forget | long  | holds      | -DA=3 -DNODE_FORGETS=3
witness-every-node   | long  | holds      | -DA=2 -DSTORE_FORGETS=1 -DNODE_FORGETS=1 -DEVERY_NODE
witness-two-faults   | long  | once       | -DA=2 -DSTORE_FORGETS=1 -DNODE_FORGETS=1
witness-none         | long  | once       | -DA=2 -DSTORE_FORGETS=1 -DNO_MARKS
witness-minority     | long  | once       | -DA=2 -DSTORE_FORGETS=1 -DMINORITY
witness-read-at-take | short | once       | -DA=2 -DSTORE_FORGETS=1 -DREAD_AT_TAKE
witness-mark-first   | long  | quiet      | -DA=2 -DMARK_FIRST
store                | short | holds      | -DLOSSES=2
store-move           | long  | holds      | -DLOSSES=2 -DMOVE
store-no-wait        | short | exclusive  | -DNO_WAIT
store-from-start     | long  | exclusive  | -DFROM_START
store-no-clock       | long  | monotone   | -DNO_CLOCK
store-trust-data     | long  | exclusive  | -DTRUST_DATA
store-any-nodes      | long  | exclusive  | -DANY_NODES
store-clock-behind   | long  | monotone   | -DBEHIND
store-move-no-wait   | long  | exclusive  | -DMOVE -DMOVE_NO_WAIT
store-move-no-floor  | long  | monotone   | -DMOVE -DMOVE_NO_FLOOR
store-move-unchecked | long  | exclusive  | -DMOVE -DMOVE_UNCHECKED
move                 | short | holds      | -DFORGETS=1
move-five            | long  | holds      | -DN=5 -DA=2 -DFORGETS=1
move-minority        | short | exclusive  | -DMINORITY
move-no-wait         | long  | exclusive  | -DNO_WAIT
move-watch-one       | long  | exclusive  | -DWATCH_ONE
move-trust-restart   | long  | monotone   | -DFORGETS=1 -DTRUST_RESTART
move-no-floor        | long  | monotone   | -DNO_FLOOR
members              | short | holds      | -DN=3
members-leases       | short | holds      | -DLEASES
members-two          | long  | holds      | -DSPARES=2
members-two-leases   | long  | holds      | -DSPARES=2 -DLEASES
members-five         | long  | holds      | -DN=5
members-twin         | short | holds      | -DLEASES -DTWIN
members-twin-same    | short | exclusive  | -DLEASES -DTWIN -DSAME_IDENTITY
members-any-view     | short | unique     | -DANY_VIEW
members-late-view    | long  | unique     | -DLATE_VIEW
members-few-records  | long  | unique     | -DFEW_RECORDS
members-early-wait   | short | exclusive  | -DLEASES -DEARLY_WAIT
members-any-witness  | long  | unique     | -DSPARES=2 -DANY_WITNESS
members-no-members   | long  | unique     | -DSPARES=2 -DNO_MEMBERS
members-no-marks     | long  | unique     | -DNO_MARKS
successor            | short | holds      | -DN=3
successor-five       | long  | holds      | -DN=5
successor-minority   | long  | single     | -DMINORITY
successor-overwrite  | long  | single     | -DOVERWRITE
successor-blank      | short | single     | -DCOUNT_BLANK
archive              | short | holds      | -DFAULTS=1 -DCOMMITS=2
archive-3-commits    | long  | holds      | -DFAULTS=1
archive-two-faults   | long  | holds      | -DFAULTS=2 -DCOMMITS=2
archive-any-answer   | short | known      | -DFAULTS=1 -DUNCHECKED_READ
archive-largest-mark | long  | evident    | -DFAULTS=1 -DLARGEST_MARK -DONLY_EVIDENT
archive-free-erasure | long  | evident    | -DFAULTS=1 -DUNMARKED_ERASURE -DONLY_EVIDENT
archive-any-intents  | long  | newest     | -DFAULTS=1 -DANY_INTENTS -DONLY_NEWEST
archive-any-server   | short | once       | -DFAULTS=1 -DUNCHECKED_SERVER
archive-any-address  | long  | single     | -DFAULTS=1 -DANY_ADDRESS
archive-look-creates | long  | looking    | -DFAULTS=1 -DLOOK_CREATES
lookup               | short | holds      | -DA=3
lookup-fences        | long  | holds      | -DA=3 -DFENCES
lookup-trust-lease   | short | once       | -DA=2 -DTRUST_LEASE
lookup-no-wait       | long  | once       | -DA=2 -DNO_WAIT
lookup-look-early    | long  | once       | -DA=2 -DLOOK_EARLY
lookup-no-refusal    | long  | once       | -DA=2 -DFENCES -DNO_REFUSAL
versions             | short | holds      | -DCALLS=2
versions-retries     | long  | holds      | -DCALLS=2 -DTRIES=3
versions-losses      | long  | holds      | -DLOSSES=ANY -DTRIES=1
versions-own-loss    | long  | holds      | -DCALLS=2 -DLOSSES=1
versions-late        | long  | holds      | -DLATE=1
versions-blind       | long  | holds      | -DBLIND -DLOSSES=ANY -DTRIES=1
versions-crash       | long  | holds      | -DCRASHES=1 -DCALLS=2
versions-crashes     | long  | holds      | -DCRASHES=2 -DTRIES=1
versions-crash-loss  | long  | holds      | -DCRASHES=1 -DLOSSES=1 -DTRIES=1
versions-pause       | long  | holds      | -DCRASHES=1 -DPAUSES -DTRIES=1
versions-blind-pause | long  | holds      | -DBLIND -DCRASHES=1 -DPAUSES
versions-expiry      | long  | holds      | -DCRASHES=1 -DEXPIRIES=2 -DTRIES=1
versions-restart     | long  | holds      | -DRESTART -DLOSSES=1 -DTRIES=1
versions-forget      | long  | holds      | -DRESTART -DFORGETS -DTRIES=1
versions-skew        | short | holds      | -DNEEDS=2
versions-skew-loss   | long  | holds      | -DNEEDS=1 -DLOSSES=1
versions-plain       | short | holds      | -DRUNS=1 -DCALLS=2 -DPLAIN
versions-plain-late  | long  | holds      | -DRUNS=1 -DCALLS=2 -DPLAIN -DLATE=1
versions-plain-crash | long  | holds      | -DRUNS=1 -DCALLS=2 -DPLAIN -DCRASHES=1
versions-look-first  | short | notLost    | -DLOOK_FIRST
versions-one-match   | long  | notLost    | -DLOSSES=1 -DONE_MATCH
versions-one-stamp   | long  | notLost    | -DRUNS=1 -DCALLS=2 -DPLAIN -DLATE=1 -DONE_STAMP
versions-missing     | long  | notLost    | -DEXPIRIES=2 -DTRIES=1 -DMISSING_MATCHES
versions-any-run     | long  | notLost    | -DRESTART -DLOSSES=1 -DTRIES=1 -DNO_INCARNATION
versions-fresh-id    | long  | notLost    | -DBLIND -DFRESH_IS_ID
versions-claim-ends  | long  | notLost    | -DCRASHES=1 -DCLAIM_EXPIRES
versions-any-owner   | long  | founded    | -DBLIND -DCLOSE_ANY_OWNER
versions-unchecked   | long  | notSkewed  | -DNEEDS=2 -DREADS_UNCHECKED
versions-unclaimed   | short | notSkewed  | -DNEEDS=1 -DREADS_UNCLAIMED
versions-grant-keeps | long  | notLost    | -DRUNS=1 -DCALLS=2 -DPLAIN -DGRANT_KEEPS
versions-read-held   | long  | notLost    | -DRUNS=1 -DCALLS=2 -DPLAIN -DSTAMP_UNDER_PLAIN
versions-mark-held   | long  | notLost    | -DRUNS=1 -DCALLS=2 -DPLAIN -DMARK_UNDER_PLAIN
versions-ignore-mark | long  | notLost    | -DRUNS=1 -DCALLS=2 -DPLAIN -DIGNORE_MARK
versions-no-lease    | long  | notLost    | -DRUNS=1 -DCALLS=2 -DPLAIN -DNO_LEASE_CHECK
versions-no-question | long  | truthful   | -DCRASHES=1 -DEXPIRIES=2 -DTRIES=1 -DNO_QUESTION
versions-close-first | long  | founded    | -DCRASHES=1 -DCLOSE_FIRST
versions-refusal     | long  | founded    | -DCALLS=2 -DREFUSAL_WRITES
versions-one-mark    | short | founded    | -DCALLS=2 -DONE_MARK
versions-no-own      | long  | founded    | -DCALLS=2 -DNO_OWN_VERSION
versions-first-two   | long  | founded    | -DFIRST_MAJORITY
versions-called-first| long  | quiet      | -DCRASHES=1 -DCALLED_FIRST
versions-keep-left   | short | progress   | -DCRASHES=2 -DTRIES=1 -DKEEP_LEFT
versions-untimely    | long  | notLost    | -DRUNS=1 -DCALLS=2 -DPLAIN -DUNTIMELY
versions-lands-late  | long  | notLost    | -DCRASHES=1 -DEXPIRIES=2 -DTRIES=1 -DLANDS_LATE
versions-two-faults  | long  | notLost    | -DRESTART -DFORGETS -DLOSSES=1 -DTRIES=1
reads                | short | holds      | -DWRITES=1 -DWHOLE
reads-plain          | long  | holds      | -DWRITES=1 -DPLAIN -DWHOLE -DSWEEP
reads-twice          | long  | holds      | -DWRITES=2 -DONCE
reads-forget         | long  | holds      | -DWRITES=1 -DEXPIRY -DSWEEP
reads-lossy          | long  | holds      | -DWRITES=1 -DLOSSY
reads-used           | long  | holds      | -DWRITES=1 -DUSED -DEXPIRY
reads-exact          | long  | holds      | -DEXACT -DWRITES=1 -DPLAIN -DWHOLE -DEXPIRY
reads-exact-lossy    | long  | holds      | -DEXACT -DWRITES=1 -DLOSSY
reads-look-first     | long  | notLost    | -DWRITES=1 -DLOOK_FIRST
reads-one-node       | long  | notLost    | -DWRITES=1 -DONE_NODE
reads-no-counter     | long  | notLost    | -DWRITES=1 -DPLAIN -DIGNORE_COUNTER
reads-no-floor       | short | notLost    | -DWRITES=1 -DPLAIN -DSWEEP -DIGNORE_FLOOR
reads-keep-epoch     | long  | notLost    | -DEXACT -DWRITES=1 -DLOSSY -DKEEP_EPOCH
reads-unsynced       | long  | notLost    | -DEXACT -DWRITES=1 -DPLAIN -DWHOLE -DDROP_UNSYNCED
reads-repeat-early   | long  | notLost    | -DWRITES=1 -DREPEAT_EARLY
reads-no-repeat      | long  | founded    | -DEXACT -DEXPIRY -DNO_REPEAT
reads-no-first-look  | long  | cheap      | -DNO_FIRST_LOOK
reads-new-epoch      | long  | cheap      | -DEXACT -DWHOLE -DNEW_EPOCH
"

for tool in spin gcc tcc; do
    if ! command -v "$tool" >/dev/null; then
        echo "model: $tool is missing. Install it with: sudo apt-get install --yes --no-install-recommends $tool" >&2
        exit 1
    fi
done

work="$(mktemp -d)"
cleanup() {
    local running
    running="$(jobs -p)"
    # shellcheck disable=SC2086
    [[ -z "$running" ]] || kill $running 2>/dev/null || true
    rm -rf "$work"
}
trap cleanup EXIT
trap 'exit 130' INT TERM

trim() { sed -E 's/^ +//; s/ +$//' <<<"$1"; }

model() { # name of a variant
    case "$1" in
    archive*) echo archive.pml ;;
    handover*) echo handover.pml ;;
    line*) echo line.pml ;;
    members*) echo members.pml ;;
    move*) echo move.pml ;;
    successor*) echo successor.pml ;;
    names*) echo names.pml ;;
    readers*) echo readers.pml ;;
    repair*) echo repair.pml ;;
    reads*) echo reads.pml ;;
    unsynced*) echo unsynced.pml ;;
    versions*) echo versions.pml ;;
    witness*) echo witness.pml ;;
    store*) echo store.pml ;;
    lookup*) echo lookup.pml ;;
    *) echo holdfast.pml ;;
    esac
}

# Builds the verifier of some definitions in a directory of its own. It keeps every state whole: no hash stands for it.
build() { # directory, definitions, further flags of the compiler, model
    local compiler='gcc -O1' # small searches end sooner than a better optimised verifier is compiled
    [[ ! "$2" =~ A=3|N=5|FORGETS=2|AHEAD\ |EXTENDS=2|(EXTENDS|DROPS)=1\ -D(FORGETS|EXTENDS) ]] || compiler='gcc -O2'
    [[ "${which:-}" != short ]] || compiler=tcc # it compiles twenty times as fast as gcc -O0
    mkdir -p "$1"
    cp common.pml "$4" "$1"
    # shellcheck disable=SC2086
    (cd "$1" && spin -a $2 "$4" && $compiler -w -DSAFETY -DNOFAIR -DMEMLIM=6000 $3 -o pan pan.c) \
        >"$1/build" 2>&1
}

check() { # name, expectation, definitions: prints its row of the table; fails if the expectation is not met
    local directory="$work/$1" result states began violated
    began="$EPOCHREALTIME"
    if ! build "$directory" "$3" "" "$(model "$1")"; then
        result="does not build: $(head -n 1 "$directory/build")"
    else
        (cd "$directory" && exec timeout 1800 ./pan -m200000 -n >out 2>&1) || true
        violated="$(sed -nE 's/.*assertion violated +\(?([A-Za-z]+).*/\1/p' "$directory/out" | head -n 1)"
        if [[ -n "$violated" ]]; then
            result="$violated"
        elif grep -q 'errors: 0' "$directory/out" &&
            ! grep -qiE 'search not completed|search depth too small|out of memory|memory limit' "$directory/out"; then
            result=holds
        else
            result="not exhaustive: $(grep -iE 'error|warning|memory|depth' "$directory/out" | head -n 1)"
        fi
    fi
    states="$(sed -nE 's/ *([0-9.e+]+) states, stored.*/\1/p' "$directory/out" 2>/dev/null || true)"
    awk -v a="$1" -v b="$2" -v c="$result" -v d="${states:--}" -v s="$began" -v e="$EPOCHREALTIME" \
        'BEGIN { printf "%-21s| %-11s| %-11s| %10s | %7.1f%s\n", a, b, c, d, e - s, b == c ? "" : "   <- NOT AS EXPECTED" }'
    rm -rf "$directory"
    [[ "$result" == "$2" ]]
}

which=all
case "${1:-}" in
"") ;;
--short) which=short ;;
--show)
    while IFS='|' read -r name _ expected definitions; do
        [[ "$(trim "$name")" == "${2:-}" ]] || continue
        echo "${2}: must end with: $(trim "$expected")"
        case "$(trim "$expected")" in # only this one, or the shortest violation may be another's
        unique) definitions+=" -DONLY_U" ;;
        monotone) definitions+=" -DONLY_M" ;;
        notStale | ownFence) definitions+=" -DONLY_S" ;;
        continuous) definitions+=" -DONLY_E" ;;
        lasting) definitions+=" -DONLY_K" ;;
        ordered) definitions+=" -DONLY_O" ;;
        steady) definitions+=" -DONLY_R" ;;
        esac
        definitions+=" -DNAMED"
        build "$work/show" "$definitions" -DREACH "$(model "$2")"
        cd "$work/show"
        ./pan -m200000 -i >out 2>&1 || true
        if ! compgen -G '*.trail' >/dev/null; then
            echo "no counterexample: the properties hold"
            exit 0
        fi
        # shellcheck disable=SC2086
        spin -t $definitions "$(model "$2")" 2>&1 | sed -nE 's/^ *MSC: //p'
        sed -nE 's/.*assertion violated +\(?([A-Za-z]+).*/=> not \1/p' out | tail -n 1
        exit 0
    done <<<"$variants"
    echo "model: no variant is called '${2:-}'. They are listed in docs/model/run.sh" >&2
    exit 2
    ;;
*)
    sed -nE '2,6s/^# ?//p' run.sh >&2
    exit 2
    ;;
esac

printf '%-21s| %-11s| %-11s| %10s | %7s\n' variant expectation result states seconds
printf '%s\n' "---------------------|------------|------------|------------|--------"
failed="$work/failed"
while IFS='|' read -r name length expected definitions; do
    name="$(trim "$name")"
    [[ -n "$name" ]] || continue
    [[ "$which" == all || "$(trim "$length")" == short ]] || continue
    while (($(jobs -rp | wc -l) >= jobs)); do wait -n || true; done
    { check "$name" "$(trim "$expected")" "$(trim "$definitions")" || echo "$name" >>"$failed"; } &
done <<<"$variants"
wait
if [[ -e "$failed" ]]; then
    echo "model: not as expected: $(paste -sd ' ' "$failed")" >&2
    exit 1
fi
echo "model: every variant ended as expected, every search that holds was exhaustive"
