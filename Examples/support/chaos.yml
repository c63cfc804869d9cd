# Run it with: python chaos.py run --report chaos-report
about: An operator migrates the database, checks a release and holds the payments, while workers are killed and paused.
application:
  setup: python tables.py
  worker: python chaos.py work
  load: python chaos.py load
  operations:
    - python chaos.py migrate
    - python -m holdfast_agents.replay worker
    - holdfast effects hold --tool charge && sleep 2 && holdfast effects allow --tool charge
  check: python chaos.py check
topology: {nodes: 1, workers: 2}
faults:
  - {fault: kill, on: worker, every: 10s, points: [agent.effected, any]}
  - {fault: pause, on: worker, every: 10s, for: 1s..4s, points: [any]}
budget: {seconds: 40, drain: 120s}
