about: Workers take a dead worker's jobs over at once, and leave a paused worker its jobs for as long as their lease.
topology: {nodes: 0, workers: 4}
workload: {kind: jobs, job-lease: 5s, concurrency: 2, backlog: 10}
faults:
  - {fault: kill, on: worker, every: 3s, points: [job.begun, job.effected]}
  - {fault: pause, on: worker, every: 4s, points: [job.begun, job.effected], for: 2s..3s}
guarantees: [jobs, job-leases]
sometimes: [job-recovered]
budget: {seconds: 12}
mutants: [silence-counts-as-death]
