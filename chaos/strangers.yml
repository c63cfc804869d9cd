about: Workers join whose lists of lock nodes are shorter, turned or in another order; they are refused, or do no harm.
topology: {nodes: 5, workers: 3}
workload: {kind: counter, lock-ttl: 600ms, keys: 2, concurrency: 2}
# A worker that joins must have the time to start and to be refused, also on a busy machine.
faults:
  - {fault: other-nodes, on: worker, every: 2s, for: 7s..8s, list: [shorter, turned, swapped]}
  - {fault: kill, on: node, every: 5s, for: 300ms..900ms}
guarantees: [tokens, tenures, updates, linearizability, liveness]
budget: {seconds: 12}
