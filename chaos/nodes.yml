# A restored node votes at once, so it stays down for longer than a lease. Otherwise two clients could hold a lock.
about: Lock nodes are killed, paused, emptied and rolled back; a majority always remembers.
topology: {nodes: 5, workers: 4}
workload: {kind: counter, lock-ttl: 600ms, keys: 2, concurrency: 2}
faults:
  - {fault: kill, on: minority, every: 8s, for: 500ms..1500ms}
  - {fault: kill, on: node, every: 6s, for: 300ms..900ms, restart: [cut, empty, data]}
  - {fault: kill, on: node, at: [13s, 19s], for: 700ms..900ms, restart: snapshot}
  - {fault: pause, on: majority, every: 12s, for: 700ms..1200ms}
  - {fault: pause, on: node-1, at: [3s, 9s], for: 1s}
guarantees: [tokens, tenures, updates, linearizability, liveness]
sometimes: [quorum-lost, quorum-regained]
budget: {seconds: 24}
