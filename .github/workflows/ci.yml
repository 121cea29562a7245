name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # The tests install Debian 12 packages. --init reaps the processes that fault injection orphans.
    container:
      image: swift:6.3-bookworm
      options: --init
    env:
      SWIFT_SCRATCH: /tmp/weir-build
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: azure/setup-helm@v5
      - uses: azure/setup-kubectl@v5
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # The list says what this container cannot run, and why. Any other skip fails the job.
      - name: Lint, build and test
        run: .ci/run --allow-skips .github/allowed-skips.toml
      - name: Upload the JUnit reports
        if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v6
        with:
          name: junit-reports
          path: /tmp/weir-build/reports/*/*.xml
