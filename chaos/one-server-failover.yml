about: The store is its own lock node, and Sentinels replace it. With the barrier no write is lost.
topology: {nodes: 0, workers: 3, replicas: 2}
workload: {kind: counter, lock-ttl: 1s, keys: 2, concurrency: 2}
faults:
  - {fault: kill, on: store, every: 15s, for: 200ms..1s, restart: [empty, data]}
  - {fault: lag, on: store, every: 15s, for: 200ms..1s}
  - {fault: cut-off, on: store, every: 15s, for: 200ms..1s}
  - {fault: failover, on: store, every: 15s, for: 200ms..1s}
guarantees: [tokens, tenures, updates, linearizability, liveness]
budget: {seconds: 15}
