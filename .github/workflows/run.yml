# Runs .ci/run. Each push gets the gate. Everything runs each night, and before a release. Each night also has 500 fresh plans.
name: Run
on:
  schedule:
    - cron: "17 2 * * *"
    - cron: "47 2 * * *"
  workflow_dispatch:
    inputs:
      groups: { type: string, default: all, description: The arguments of .ci/run }
  workflow_call:
    inputs:
      groups: { type: string, default: "" }
permissions:
  contents: read
jobs:
  # .ci/run installs Debian's packages, mounts disks and makes network namespaces. So it runs as root in a container.
  run:
    runs-on: ubuntu-latest
    container:
      image: debian:bookworm
      options: --privileged --init --shm-size 1g
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        java: [17, 25]
    steps:
      # Without git, the checkout has no history, from which the tests take the old releases and the last manual.
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends git ca-certificates
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: ${{ matrix.java }}
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      # With it, .ci/run installs the S3 server for the tests of mirrors.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: bash .ci/run $ARGUMENTS
        env:
          ARGUMENTS: ${{ github.event.schedule == '47 2 * * *' && 'plans' || github.event_name == 'schedule' && 'all --allow-shifted' || inputs.groups }}
