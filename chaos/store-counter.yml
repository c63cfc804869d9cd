about: Workers count under locks and fences while Sentinels replace the store's primary.
topology: {nodes: 3, workers: 3, replicas: 2}
workload: {kind: counter, lock-ttl: 1s, keys: 2, concurrency: 2}
faults:
  - {fault: kill, on: store, every: 15s, for: 200ms..1s, restart: [empty, data]}
  - {fault: pause, on: store, every: 15s, for: 200ms..1s}
  - {fault: lag, on: store, every: 15s, for: 200ms..1s}
  - {fault: cut-off, on: store, every: 15s, for: 200ms..1s}
  - {fault: failover, on: store, every: 15s, for: 200ms..1s}
guarantees: [tokens, updates, linearizability]
budget: {seconds: 15}
mutants: [barrier-off]
