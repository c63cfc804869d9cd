about: An operator reboots, replaces and stalls nodes, rotates their password and adds two; a leader stays until then.
topology: {nodes: 3, workers: 3}
workload: {kind: leader, lock-ttl: 4s, keys: 1, concurrency: 4}
# The times give the steps their order. Each step waits for the one before, so a run takes about 35 s.
faults:
  - {fault: reboot, on: node, every: 10s, for: 4.2s..4.8s}
  - {fault: replace, on: node, every: 10s, for: 100ms..500ms}
  - {fault: freeze, on: all, every: 5s, for: 1.2s..1.5s}
  - {fault: rotate-password, on: all, every: 10s, for: 0s..300ms}
  - {fault: move, on: all, at: 7s, for: 1.5s..2s}
guarantees: [tokens, tenures, updates, linearizability, leader, free-locks, maintenance]
budget: {seconds: 10, recovery: 5s}
mutants: [restore-off, release-once]
