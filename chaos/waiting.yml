about: Six processes wait for one lock, while holders and waiters are paused or killed; nobody else is overtaken.
topology: {nodes: 5, workers: 6}
# A pause is not prolonged beyond the job lease, so a paused holder keeps its lock while the others wait.
workload: {kind: counter, lock-ttl: 3s, job-lease: 500ms, keys: 1, concurrency: 1}
faults:
  - {fault: pause, on: worker, every: 1500ms, points: [register.written, lock.granted], for: 600ms..800ms}
  - {fault: kill, on: worker, at: [9s]}
  - {fault: kill, on: node, at: [16s], for: 500ms..1s}
guarantees: [order, tokens, tenures, updates, linearizability, liveness]
budget: {seconds: 18}
mutants: [line-off]
