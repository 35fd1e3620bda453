# Checks a tagged commit and uploads it. CONTRIBUTING.md lists the variables and secrets.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  tag:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Compare the tag with the sources
        run: |
          . dev/lib/ensure.sh
          . dev/lib/build.sh
          version=$(project_version)
          [ "$GITHUB_REF_NAME" = "v$version" ] ||
            fail "the tag is $GITHUB_REF_NAME, but the POM has the version $version."
          [[ $version != *-SNAPSHOT ]] || fail "$version is a snapshot."
          grep -q -x -F "## $version" CHANGELOG.md || fail "the changelog has no section $version."

  full:
    needs: tag
    uses: ./.github/workflows/ci.yml
    with:
      depth: full

  checks:
    name: ${{ matrix.check }}
    needs: tag
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        check: [servers, soak]
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Check
        env:
          CHECK: ${{ matrix.check }}
        run: |
          case $CHECK in
            servers) dev/test-servers valkey redis8 mysql postgres ;;
            soak) dev/soak --store redis --duration 20m ;;
          esac
      - if: ${{ failure() }}
        uses: actions/upload-artifact@v6
        with:
          name: test-reports-${{ matrix.check }}
          overwrite: true
          path: |
            target/*.log
            **/target/surefire-reports

  # The newest etcd comes from Debian's mirror, which Ubuntu's apt does not know.
  etcd:
    needs: tag
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: debian:12
      options: --init
    steps:
      - run: apt-get -qq update && apt-get -qq install ca-certificates git procps
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$PWD"
      # Debian 12 has no package of this JDK.
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - run: dev/test-servers etcd
      - if: ${{ failure() }}
        uses: actions/upload-artifact@v6
        with:
          name: test-reports-newest-etcd
          overwrite: true
          path: |
            target/*.log
            **/target/surefire-reports

  # A job of its own, so that Maven's plugins never run beside the secrets. It restores no cache,
  # so that another run cannot influence what is signed.
  build:
    needs: tag
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    outputs:
      # Any job of this run can replace an artifact of the same name, but not keep its id.
      artifact: ${{ steps.upload.outputs.artifact-id }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - run: dev/dist
      - run: HOLDFAST_TEST_DIST=target/dist dev/test-dist reproducible
      - name: Write the release notes
        run: |
          # The Maven that dev/dist used may not be the runner's.
          . dev/lib/ensure.sh
          ensure_maven
          {
            echo "See the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
            printf '\nThe packages can be reproduced with dev/dist and these tools:\n\n'
            mvn -B --version | sed -n 's/^.*\(Apache Maven [0-9.]*\).*/* \1/p
              s/^\(Java version: .*\), runtime: .*/* \1/p'
          } >target/dist/notes.md
      - id: upload
        uses: actions/upload-artifact@v6
        with:
          name: dist
          path: target/dist
          overwrite: true

  publish:
    needs: [full, checks, etcd, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    environment: release
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          artifact-ids: ${{ needs.build.outputs.artifact }}
          path: target/dist
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - name: Sign and upload
        env:
          HOLDFAST_PUBLISH_NAMESPACE: ${{ vars.HOLDFAST_PUBLISH_NAMESPACE }}
          HOLDFAST_PUBLISH_SOURCE_URL: ${{ github.server_url }}/${{ github.repository }}
          HOLDFAST_PUBLISH_DEVELOPER: ${{ vars.HOLDFAST_PUBLISH_DEVELOPER }}
          HOLDFAST_PUBLISH_EMAIL: ${{ vars.HOLDFAST_PUBLISH_EMAIL }}
          HOLDFAST_PUBLISH_KEY: ${{ vars.HOLDFAST_PUBLISH_KEY }}
          HOLDFAST_PUBLISH_TOKEN: ${{ secrets.HOLDFAST_PUBLISH_TOKEN }}
          PORTAL_URL: ${{ vars.PORTAL_URL }}
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
          SIGNING_PASSPHRASE: ${{ secrets.SIGNING_PASSPHRASE }}
        run: |
          . dev/lib/ensure.sh
          # dev/publish would take anything else for a folder, and succeed without an upload.
          [[ $PORTAL_URL == *://* ]] || fail "set the variable PORTAL_URL to the portal's address."
          [ -n "$SIGNING_KEY" ] || fail "set the secret SIGNING_KEY to the exported private key."
          GNUPGHOME=$(mktemp -d)
          export GNUPGHOME
          trap 'gpgconf --kill all; rm -rf "$GNUPGHOME"' EXIT
          printf '%s\n' "$SIGNING_PASSPHRASE" >"$GNUPGHOME/passphrase"
          printf '%s\n' batch 'pinentry-mode loopback' "passphrase-file $GNUPGHOME/passphrase" \
            >"$GNUPGHOME/gpg.conf"
          printf '%s\n' "$SIGNING_KEY" | gpg --quiet --import
          unset SIGNING_KEY SIGNING_PASSPHRASE
          dev/publish --from target/dist "$PORTAL_URL"

  # A job of its own, so that it can be repeated without a second upload.
  draft:
    needs: [build, publish]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          artifact-ids: ${{ needs.build.outputs.artifact }}
      - name: Draft the release with the CLI's packages
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "${GITHUB_REF_NAME#v}" \
            --notes-file notes.md ./holdfast* SHA256SUMS
