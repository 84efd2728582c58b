# Drafts a release for a tag: kepler.jar, its SBOM, their checksums, and a signed statement of how they were built.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  scan:
    uses: ./.github/workflows/scan.yml
  draft:
    needs: scan
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions: { contents: write, id-token: write, attestations: write }
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - uses: actions/setup-java@v4
        with: { distribution: temurin, java-version: 17 }
      - run: |
          mvn -B -q -DskipTests package
          mkdir release
          cp kepler-examples/target/{kepler.jar,classes/META-INF/sbom/kepler.cdx.json} release
          cd release && sha256sum kepler.* > SHA256SUMS
      - uses: actions/attest-build-provenance@v2
        with: { subject-path: "release/*" }
      - run: gh release create "$GITHUB_REF_NAME" --draft --notes "See CHANGELOG.md." release/*
        env:
          GH_TOKEN: ${{ github.token }}
