#ifndef HOLDFAST_CPROCESS_START_H
#define HOLDFAST_CPROCESS_START_H

// Shared by the files that start processes. All of it may run between fork and exec.

#include "CProcess.h"

// Turns a forked child into the program that is asked for, or reports why not and ends.
_Noreturn void process_become(const struct cprocess_request *request, pid_t parent, int report);

// Turns a forked child into the supervisor of that program, see supervisor.c.
_Noreturn void process_supervise(const struct cprocess_request *request, int report);

_Noreturn void process_fail(int report, enum cprocess_stage stage);

// Closes `first` and all descriptors above it.
void process_close_from(int first);

// The new program gets 0, 1 and 2, and with `keep_inherited` the descriptors that this one was started with.
void process_close_others_on_exec(bool keep_inherited);

// The new program finds every signal at its default and none blocked, or as this one found them when it was started.
void process_reset_signals(bool as_inherited);

// The new program is as nice as this one was when it was started.
void process_reset_niceness(void);

// The new program may open as many files as this one when it was started: those that use select(2) rely on it.
void process_reset_file_limit(void);

// An order to the supervisor; each is a packet of its own.
struct cprocess_order {
    enum {
        CPROCESS_ORDER_SIGNAL,  // hand this on
        CPROCESS_ORDER_RUN,     // the command may run until then
        CPROCESS_ORDER_END,     // ask everything to end, and end it by force when the grace is over
    } kind;
    int signal;
    bool from_kernel;
    pid_t sender;
    int64_t until;
};

#endif
