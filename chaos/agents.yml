about: Durable runs of agents move credits, order and notify while their workers, lock nodes and links fail.
topology: {nodes: 5, workers: 6}
workload: {kind: agents, lock-ttl: 1s, job-lease: 3s, keys: 6, concurrency: 2}
faults:
  - {fault: pause, on: worker, every: 4s, points: [ledger.opened, agent.effected, agent.decided, agent.effected], for: [1.8s..2.1s, 7s..7.3s]}
  - {fault: kill, on: worker, every: 2.5s, points: [agent.effected, any, agent.decided, agent.effected, ledger.committed]}
  - {fault: kill, on: worker, every: 4s, points: [order.placed]}
  - {fault: kill, on: node, every: 5s, for: 800ms..1600ms, restart: [data, empty]}
  - {fault: drop-replies, on: node, every: 6s, for: 500ms..1s}
guarantees: [ledger, acceptance, tokens, tenures, runs]
sometimes: [lease-lost, stale-write-refused, job-recovered]
budget: {seconds: 20}
mutants: [fence-off, key-off, owner-off, answer-off]
