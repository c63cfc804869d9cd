about: A single store loses its last second, or is restored from an older copy, while agents order and notify.
topology: {nodes: 3, workers: 3}
workload: {kind: agents, lock-ttl: 1s, job-lease: 2s, keys: 6, concurrency: 2, backlog: 8}
faults:
  - {fault: kill, on: store, every: 5s, for: 200ms..600ms, restart: [cut, snapshot]}
guarantees: [runs, effects]
budget: {seconds: 10}
mutants: [witness-off]
