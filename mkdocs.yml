# The manual as a site: `make docs`. Each page in docs needs a line in `nav`.
site_name: Holdfast
site_dir: .build/site
strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
not_in_nav: /repository/

theme:
  name: material
  font: false  # Fonts would come from the internet.
  icon: {logo: material/anchor}
  features: [navigation.tabs, navigation.sections, navigation.footer, content.code.copy, search.highlight, toc.follow]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, primary: indigo}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, primary: indigo}
extra_css: [assets/manual.css]
extra:
  # offline_search.py writes it. With this name, the theme does not load its own from a CDN.
  polyfills: [assets/no-iframe-worker.js]

hooks: [scripts/site/repository_links.py, scripts/site/offline_search.py]
markdown_extensions:
  - toc: {permalink: true}
  - pymdownx.highlight
  - pymdownx.superfences
  - pymdownx.tasklist: {custom_checkbox: true}
plugins:
  - search: {separator: '[\s\-,:!=\[\]()"`/.]+'}
  - offline
  - mkdocstrings:
      handlers:
        python:
          paths: [clients/python/src]
          options:
            extensions: [scripts/site/python_reference.py]
            # test_docstrings.py checks the parameters, also those behind `**options`.
            docstring_options: {warn_unknown_params: false, warn_missing_types: false}
            docstring_section_style: list
            filters: ["!^_"]
            inherited_members: true
            members_order: source
            merge_init_into_class: true
            separate_signature: true
            line_length: 88
            show_signature_annotations: true
            signature_crossrefs: true
            show_overloads: false
            show_attribute_values: false
            show_source: false
            show_root_heading: true
            show_root_full_path: false

nav:
  - Overview:
      - README.md
      - install.md
      - concepts.md
      - guarantees.md
      - troubleshooting.md
      - Examples: repository/Examples/README.md
      - Changes and upgrades: repository/CHANGELOG.md
  - Tutorial:
      - tutorial/1-first-run.md
      - tutorial/2-database.md
      - tutorial/3-workflow.md
      - tutorial/4-agent.md
      - tutorial/5-serve.md
      - tutorial/6-tests.md
      - tutorial/7-production.md
      - tutorial/8-bad-day.md
  - Python:
      - Agents:
          - Your framework's agent: python/frameworks.md
          - python/chat.md
          - python/front-ends.md
          - python/django.md
      - Workflows:
          - python/workflows.md
          - python/streams-and-events.md
          - python/from-dbos-or-temporal.md
      - Data and effects:
          - python/shared-state.md
          - python/postgresql.md
          - python/look-ups.md
      - Every application:
          - python/limits-and-schedules.md
          - python/many-customers.md
          - python/testing.md
  - Agent files:
      - agent-files/writing-a-file.md
      - agent-files/mcp.md
      - agent-files/documents.md
  - Swift:
      - swift/first-service.md
      - swift/agents.md
      - swift/workflows.md
      - swift/transactions.md
      - swift/jobs.md
      - swift/locks-alone.md
  - Jobs:
      - jobs/queues-and-workers.md
      - jobs/moving-from-rq.md
  - Locks:
      - locks/locks-and-tokens.md
      - locks/fenced-resources.md
      - locks/leases-and-migration.md
      - Why they are safe:
          - locks/protocol.md
          - The formal model: model/README.md
  - Operate:
      - operate/dashboard.md
      - operate/unfinished-work.md
      - operate/retention.md
      - operate/archive.md
      - operate/encryption.md
      - operate/backup-and-restore.md
      - Servers:
          - operate/store-and-failover.md
          - operate/lock-nodes.md
          - operate/redis-cluster.md
  - Gateway:
      - gateway/http-api.md
      - gateway/operations.md
  - Verify:
      - verify/jobs.md
      - verify/races.md
      - verify/agent-crashes.md
      - verify/application-chaos.md
      - verify/lock-libraries.md
      - verify/capacity.md
      - verify/ci.md
  - Evidence:
      - evidence/systems-compared.md
      - evidence/benchmarks.md
      - evidence/chaos-tests.md
      - evidence/simulation.md
  - Reference:
      - Python:
          - api/workflows.md
          - api/steps.md
          - api/transactions.md
          - api/frameworks.md
          - api/client.md
          - api/handles.md
          - api/locks.md
          - api/testing.md
          - api/errors.md
          - Rules of the package: reference/python.md
          - Rules of the adapters: reference/python-frameworks.md
      - Agents:
          - Runs: reference/runs.md
          - Kill switches, caps and undo: reference/effects.md
          - Agent files: reference/agent-files.md
          - Models: reference/models.md
          - Shared state: reference/shared-state.md
          - Transaction steps: reference/transactions.md
      - Jobs and locks:
          - Jobs: reference/jobs.md
          - Locks: reference/locks.md
      - Operation:
          - Redis servers: reference/servers.md
          - One server: reference/one-server.md
          - The gateway: reference/gateway.md
          - Metrics and traces: reference/telemetry.md
      - Tests and development:
          - reference/crash-files.md
          - reference/races.md
          - reference/lock-checker.md
          - Chaos scenarios: reference/chaos.md
          - Benchmarks: reference/benchmarks.md
          - reference/bridge.md
          - How the engine works: repository/Sources/README.md
          - Contributing: repository/CONTRIBUTING.md
