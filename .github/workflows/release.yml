# Drafts a release for a tag: kepler.jar, its archives and SBOM, their checksums, and a signed statement of how they were built.
# Also uploads the libraries to Maven Central. Both stay private until a maintainer publishes them. See docs/internals/releasing.md.
# It then pushes the container image and the Helm chart to a registry, where they are visible at once.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  scan:
    uses: ./.github/workflows/scan.yml
  all:
    uses: ./.github/workflows/run.yml
    with: { groups: all }
  rehearsal:
    uses: ./.github/workflows/run.yml
    with: { groups: release recipes }
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - uses: actions/setup-java@v4
        with: { distribution: temurin, java-version: 17 }
      - run: .ci/set-version "$GITHUB_REF_NAME"
      - name: The pom has the address of this repository
        run: |
          source .ci/host/functions.sh
          [ "$(value url)" = "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" ] || fail "pom.xml names $(value url), which is not this repository"
      - uses: azure/setup-helm@v4
        with: { version: v4.2.0 }
      - name: A chart can have the version of the tag
        run: .ci/package-server --check "${GITHUB_REF_NAME#v}" release kepler
  central:
    needs: [scan, all, rehearsal, check]
    runs-on: ubuntu-latest
    timeout-minutes: 45
    environment: central
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 17
          server-id: central
          server-username: CENTRAL_USERNAME
          server-password: CENTRAL_PASSWORD
          gpg-private-key: ${{ secrets.GPG_PRIVATE_KEY }}
      - run: .ci/set-version "$GITHUB_REF_NAME"
      - run: mvn -B -Prelease -DskipTests -pl '!kepler-examples' deploy
        env:
          CENTRAL_USERNAME: ${{ secrets.CENTRAL_USERNAME }}
          CENTRAL_PASSWORD: ${{ secrets.CENTRAL_PASSWORD }}
          MAVEN_GPG_PASSPHRASE: ${{ secrets.GPG_PASSPHRASE }}
  draft:
    needs: [scan, all, rehearsal, check]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions: { contents: write, id-token: write, attestations: write }
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - uses: actions/setup-java@v4
        with: { distribution: temurin, java-version: 17 }
      - run: .ci/set-version "$GITHUB_REF_NAME"
      - run: |
          mvn -B -q -DskipTests package
          mkdir release
          cp kepler-examples/target/{kepler.jar,kepler.tar.gz,kepler.zip,classes/META-INF/sbom/kepler.cdx.json} release
          cd release && sha256sum kepler.* > SHA256SUMS
      - uses: actions/attest-build-provenance@v2
        with: { subject-path: "release/*" }
      - run: gh release create "$GITHUB_REF_NAME" --draft --notes "See CHANGELOG.md." release/*
        env:
          GH_TOKEN: ${{ github.token }}
  # A registry has no drafts, so this job comes last.
  registry:
    needs: [central, draft]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    environment: registry
    env:
      REGISTRY: ${{ vars.REGISTRY }}
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - uses: actions/setup-java@v4
        with: { distribution: temurin, java-version: 17 }
      - uses: azure/setup-helm@v4
        with: { version: v4.2.0 }
      - run: .ci/set-version "$GITHUB_REF_NAME"
      - name: Build the image and the chart, and start the image once
        run: |
          version=${GITHUB_REF_NAME#v}
          mvn -B -q -DskipTests package
          .ci/package-server "$version" release "${REGISTRY:?is not set, see docs/internals/releasing.md}/kepler"
          docker run --rm "$REGISTRY/kepler:$version" --version | grep -F "$version"
      - name: Publish both
        run: |
          version=${GITHUB_REF_NAME#v}
          docker login "${REGISTRY%%/*}" --username "$REGISTRY_USERNAME" --password-stdin <<< "$REGISTRY_PASSWORD"
          helm registry login "${REGISTRY%%/*}" --username "$REGISTRY_USERNAME" --password-stdin <<< "$REGISTRY_PASSWORD"
          docker push "$REGISTRY/kepler:$version"
          helm push "release/kepler-$version.tgz" "oci://$REGISTRY/charts"
        env:
          REGISTRY_USERNAME: ${{ secrets.REGISTRY_USERNAME }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
