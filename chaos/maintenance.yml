# The faults and guarantees of this scenario:
#
# - `reboot`. `on`: one node. Effect: the node is away for the time of `for`, and comes back with its data.
# - `replace`. `on`: one node. Effect: after `for`, an empty server starts at the node's address.
# - `supersede`. `on`: one node. Effect: an empty server gets the node's place while the old one runs on. One worker
#   restarts with the new address, and the others keep the old one until the new server has voted for `for`.
# - `freeze`. `on`: `all`. Effect: the nodes stall for the time of `for`; this begins when the leader's lease will
#   last half a `lock-ttl` longer.
# - `rotate-password`. `on`: `all`. Effect: the nodes and the clients' file get a new password; after `for` the old
#   one ends, and the connections are closed.
# - `move`. `on`: `all`. Effect: the locks move to a cluster with two more nodes, and the workers restart with its
#   list; one keeps the old list for at least `for`. Half of the seeds start the move twice at once. Then a move with
#   the outdated list tries to start another cluster.
#
# Each guarantee is violated in these cases:
#
# - `leader`: a leader loses its lease, unless by the move, or nobody leads at the end. After a `freeze` of more than
#   half a `lock-ttl`, a loss is undecided.
# - `free-locks`: a lock that nobody holds is not granted within `budget.recovery`, not counting a `freeze`. Its lease
#   is twice `lock-ttl`.
# - `maintenance`: the doctor does not allow a step within twice `lock-ttl` and 15 s, the move fails, or the old list
#   gets a lock or starts a cluster after the move.
about: An operator reboots, replaces and stalls nodes, rotates their password and adds two; a leader stays until then.
topology: {nodes: 3, workers: 3}
workload: {kind: leader, lock-ttl: 4s, keys: 1, concurrency: 4}
# The times give the steps their order. Each step waits for the one before, so a run takes about a minute.
faults:
  - {fault: reboot, on: node, every: 10s, for: 4.2s..4.8s}
  - {fault: replace, on: node, every: 10s, for: 100ms..500ms}
  - {fault: supersede, on: node, at: 3s, for: 500ms..2s}
  - {fault: freeze, on: all, every: 5s, for: 1.2s..1.5s}
  - {fault: rotate-password, on: all, every: 10s, for: 0s..300ms}
  - {fault: move, on: all, at: 7s, for: 1.5s..2s}
guarantees: [tokens, tenures, updates, linearizability, leader, free-locks, maintenance]
budget: {seconds: 10, recovery: 5s}
mutants: [restore-off, release-once]
