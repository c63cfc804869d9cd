# Run it with: JOB=mistakes.no_key holdfast chaos run chaos/jobs/chaos.yml
about: Each order has its effects exactly once, while the workers of its job are killed and paused.
application:
  worker: exec holdfast worker default --python mistakes --python repairs --allow-pickle --lease 3s --concurrency 1
  load: python orders.py load
  check: python orders.py check
# The rest is what `holdfast chaos new` writes.
topology: {nodes: 3, workers: 3}
faults:
  - {fault: kill, on: worker, every: 3s, points: [aimed]}
  - {fault: pause, on: worker, every: 10s, for: 1s, points: [aimed]}
  - {fault: pause, on: worker, every: 5s, for: 4s..5s, points: [step.inside]}
  - {fault: kill, on: node, every: 10s, for: 500ms..1s}
  - {fault: kill, on: store, every: 20s, for: 500ms..1s}
budget: {seconds: 20, drain: 90s}
