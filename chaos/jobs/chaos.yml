# Run it with: JOB=mistakes.no_key holdfast chaos run chaos/jobs/chaos.yml
about: Each order has its effects exactly once, while the workers of its job are killed and paused.
application:
  worker: exec holdfast worker default --python mistakes --python repairs --allow-pickle --lease 3s --concurrency 1
  load: python orders.py load
  check: python orders.py check
  queues: [default]
topology: {nodes: 0, workers: 3}
faults:
  - {fault: kill, on: worker, every: 3s}
  - {fault: pause, on: worker, every: 5s, for: 4s..5s}
budget: {seconds: 20, drain: 90s}
