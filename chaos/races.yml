# The nodes come back with their data, because a majority must remember open writes. The simulated person allows an
# unprotected call again only when its attempt is over, because a late attempt could overwrite a later write.
about: Agents read or list, think and write across records that nothing else protects, while workers, nodes and the store fail.
topology: {nodes: 3, workers: 3}
workload: {kind: races, lock-ttl: 500ms, job-lease: 1500ms, keys: 12, concurrency: 2, backlog: 12}
faults:
  - {fault: kill, on: worker, every: 6s, points: [record.stored, any, record.sending]}
  - {fault: pause, on: worker, every: 9s, points: [record.sending, record.stored], for: 2s..2.5s}
  - {fault: kill, on: node, every: 9s, for: 300ms..900ms}
  - {fault: kill, on: majority, every: 18s, for: 300ms..600ms}
  - {fault: late-requests, on: node, every: 9s, for: 400ms..800ms}
  - {fault: kill, on: store, every: 18s, for: 200ms..600ms}
guarantees: [serializability, runs, effects, tokens, tenures]
sometimes: [conflict, open-write-awaited, job-recovered]
budget: {seconds: 18}
mutants: [version-off, claim-off, reads-off]
