name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  slow:
    runs-on: ubuntu-latest
    timeout-minutes: 350
    container:
      image: swift:6.3-bookworm
      # Tests leave orphans for an init process to collect, make and cut networks, and start a browser.
      options: --init --cap-add NET_ADMIN --cap-add SYS_ADMIN --shm-size 1g
    steps:
      - name: Install what the next steps need
        run: apt-get update && apt-get install --yes --no-install-recommends bzip2 make
      - uses: actions/checkout@v4
        with:
          # The upgrade test builds the last release from the history.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make --keep-going test-slow test-first-steps
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: suite-logs
          path: .build/suite-logs
          include-hidden-files: true
