#define _GNU_SOURCE
#include "CProcess.h"

#include "processes.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

void cprocess_adopt_orphans(void) { prctl(PR_SET_CHILD_SUBREAPER, 1); }

bool cprocess_adopts_orphans(void) {
    int subreaper = 0;
    return getpid() == 1 || (prctl(PR_GET_CHILD_SUBREAPER, &subreaper) == 0 && subreaper != 0);
}

struct own {
    const pid_t *pids;
    size_t count;
};

static bool collect(const struct process *process, void *context) {
    const struct own *own = context;
    if (process->state != 'Z' || process->parent != getpid()) return false;
    for (size_t index = 0; index < own->count; index++) {
        if (own->pids[index] == process->pid) return false;
    }
    return waitpid(process->pid, NULL, WNOHANG | __WALL) == process->pid;
}

void cprocess_collect_orphans(const pid_t *own, size_t count) {
    struct own context = {own, count};
    process_descendants(getpid(), collect, &context);
}

static bool end(const struct process *process, void *unused) {
    (void)unused;
    return process->state != 'Z' && process->state != 'X' && kill(process->pid, SIGKILL) == 0;
}

int cprocess_end_descendants(void) { return process_descendants(getpid(), end, NULL); }
