name: CI
on: [push, pull_request]
permissions:
  contents: read
jobs:
  # The README's test command, as a user runs it: without root and without further tools.
  verify:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, windows-latest, macos-latest]
        java: [17, 25]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: ${{ matrix.java }}
          cache: maven
      - run: mvn -B verify
  gate:
    uses: ./.github/workflows/run.yml
