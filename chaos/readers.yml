about: Readers and writers compete for the same locks; only a fault may cost somebody a lease.
topology: {nodes: 5, workers: 4}
workload: {kind: readers, lock-ttl: 1s, keys: 6, concurrency: 5}
faults:
  # The node comes back with a higher floor, so later readers get a larger token than those that hold the lock.
  - {fault: kill, on: node, at: [500ms], for: 200ms..400ms, restart: [empty]}
  - {fault: pause, on: worker, at: [7s, 11s], points: register.raised, for: 1.2s..1.6s}
guarantees: [leases, tokens, tenures, updates, linearizability, liveness]
budget: {seconds: 15}
mutants: [counted-out]
