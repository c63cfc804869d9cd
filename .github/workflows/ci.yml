name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 80
    container:
      image: swift:6.3-bookworm
      # Tests leave orphans for an init process to collect.
      options: --init
    steps:
      - name: Install what the next steps need
        run: apt-get update && apt-get install --yes --no-install-recommends bzip2 make
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: suite-logs
          path: .build/suite-logs
          include-hidden-files: true
