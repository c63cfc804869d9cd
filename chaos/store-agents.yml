about: Durable runs of agents go on while Sentinels replace the store's primary.
topology: {nodes: 3, workers: 3, replicas: 2}
workload: {kind: agents, lock-ttl: 1s, job-lease: 8s, keys: 6, concurrency: 2, backlog: 8}
faults:
  - {fault: kill, on: store, every: 15s, for: 200ms..1s, restart: [empty, data]}
  - {fault: pause, on: store, every: 15s, for: 200ms..1s}
  - {fault: lag, on: store, every: 15s, for: 200ms..1s}
  - {fault: cut-off, on: store, every: 15s, for: 200ms..1s}
  - {fault: failover, on: store, every: 15s, for: 200ms..1s}
guarantees: [ledger, acceptance, tokens, runs, effects]
budget: {seconds: 15}
mutants: [barrier-off]
