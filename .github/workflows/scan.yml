name: Dependencies
on:
  push:
  pull_request:
  workflow_call:
  schedule:
    - cron: "17 4 * * *"
permissions:
  contents: read
jobs:
  scan:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with: { distribution: temurin, java-version: 17, cache: maven }
      - uses: actions/setup-go@v5
        with: { go-version: stable, cache: false }
      - run: go install github.com/google/osv-scanner/v2/cmd/osv-scanner@v2.2.2
      - run: mvn -B -q -DskipTests package
      - run: .ci/scan
