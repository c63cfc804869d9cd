about: The store is its own lock node and has no CONFIG. It is killed, loses its last second, is restored and emptied.
topology: {nodes: 0, workers: 3}
workload: {kind: counter, lock-ttl: 1s, keys: 2, concurrency: 2}
faults:
  - {fault: kill, on: store, every: 5s, for: 100ms..500ms, restart: [data, cut, empty, snapshot]}
guarantees: [tokens, tenures, liveness]
budget: {seconds: 20}
