about: Jobs with one effect each go on while Sentinels replace the store's primary.
topology: {nodes: 0, workers: 3, replicas: 2}
workload: {kind: jobs, job-lease: 8s, concurrency: 3, backlog: 40}
faults:
  - {fault: kill, on: store, every: 15s, for: 200ms..1s, restart: [empty, data]}
  - {fault: pause, on: store, every: 15s, for: 200ms..1s}
  - {fault: lag, on: store, every: 15s, for: 200ms..1s}
  - {fault: cut-off, on: store, every: 15s, for: 200ms..1s}
  - {fault: failover, on: store, every: 15s, for: 200ms..1s}
guarantees: [jobs]
budget: {seconds: 15}
mutants: [barrier-off]
