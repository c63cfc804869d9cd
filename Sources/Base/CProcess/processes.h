#ifndef HOLDFAST_CPROCESS_PROCESSES_H
#define HOLDFAST_CPROCESS_PROCESSES_H

// Looks at other processes in /proc (https://man7.org/linux/man-pages/man5/proc_pid_stat.5.html). It makes only
// async-signal-safe calls and plain system calls, so that a child may use it between fork and exec.

#include <stdbool.h>
#include <sys/types.h>

struct process {
    pid_t pid, parent, group;
    char state;                     // 'T' stopped, 't' stopped by a debugger, 'Z' ended but not collected …
    unsigned long long start;       // clock ticks since the machine's boot
};

// Writes a number and its NUL so that they end at `end`; returns where it begins.
char *process_decimal(char *end, unsigned long long value);

// False when there is no such process.
bool process_look(pid_t pid, struct process *process);

// Calls `visit` for all that `ancestor` has started, directly or not, as long as it or a subreaper below it is their
// parent. Returns for how many of them `visit` returned true, -1 where /proc is not mounted.
int process_descendants(pid_t ancestor, bool (*visit)(const struct process *process, void *context), void *context);

#endif
