about: Jobs go on through failovers and power failures of the store, whose URL has no options.
topology: {nodes: 0, workers: 3, replicas: 2}
workload: {kind: jobs, job-lease: 8s, concurrency: 3, backlog: 40}
faults:
  - {fault: power-failure, on: store, every: 8s, for: 200ms..1s}
  - {fault: lag, on: store, every: 15s, for: 200ms..1s}
guarantees: [jobs]
budget: {seconds: 15}
mutants: [fsync-off, barrier-off]
