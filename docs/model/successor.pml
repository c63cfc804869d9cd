/* Two moves lead the same N old nodes to different clusters, one after the other or at once. move.pml checks the rest
 * of a move.
 *
 * A node records the first successor that it is told. A move starts its cluster when Q nodes have recorded it. An old
 * node may lose its data at any time, and an empty server may stand at its address.
 *
 *   MINORITY     one node fewer is enough
 *   OVERWRITE    a node records the last successor that it is told
 *   COUNT_BLANK  an empty server counts
 *
 *   single  at most one of the two clusters starts
 */
#ifndef NAMED
#define NAMED
#endif
#include "common.pml"
#ifdef MINORITY
#define NEEDED (Q - 1)
#else
#define NEEDED Q
#endif
#ifdef OVERWRITE
#define ACCEPTS(i) 1
#else
#define ACCEPTS(i) (successor[i] == 0 || successor[i] == _pid + 1)
#endif
#ifdef COUNT_BLANK
#define COUNTS(i) 1
#else
#define COUNTS(i) !BIT(blank, i)
#endif

byte successor[N], blank, started;
hidden byte single;

#define TELL(i) :: atomic { COUNTS(i) && ACCEPTS(i) -> successor[i] = _pid + 1; agreed = agreed | (1 << i); \
    printf("MSC: node %d records cluster %d\n", i, _pid) }

active [2] proctype Move() {
    byte agreed;
end:
    do
    EACH(TELL)
    :: atomic { SIZE(agreed) >= NEEDED ->
        printf("MSC: cluster %d starts\n", _pid); started++; single = started == 1; assert(single); break }
    od
}

#define FORGET(i) :: atomic { successor[i] = 0; blank = blank | (1 << i); printf("MSC: node %d is empty\n", i) }

active proctype Nodes() {
end:
    do
    EACH(FORGET)
    od
}
