# The jobs tag and release run the same targets as make rehearse-release, which a test in test/release checks.
name: Release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]
permissions:
  contents: read
jobs:
  tag:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    env:
      VERSION: ${{ github.ref_name }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
        with:
          free-disk: "false"
      - run: make check-tag
  ci:
    needs: tag
    uses: ./.github/workflows/ci.yml
  recipes:
    needs: tag
    uses: ./.github/workflows/recipes.yml
  long:
    needs: tag
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init
      volumes: ["/usr/local/lib/android:/usr/local/lib/android", "/usr/share/dotnet:/usr/share/dotnet"]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      # BuildKit and the real node would be containers within a container.
      - run: make test-long test-flux CONTAINERS=0
  release:
    needs: [tag, ci, long, recipes]
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # The worker's image has the packages of the machine that builds it, and only Debian's sources serve both architectures.
    container:
      image: buildpack-deps:bookworm
      options: --init
      volumes: ["/usr/local/lib/android:/usr/local/lib/android", "/usr/share/dotnet:/usr/share/dotnet"]
    permissions:
      contents: write
      packages: write
      id-token: write # Cosign signs with the identity of this workflow.
    env:
      VERSION: ${{ github.ref_name }}
      REPOSITORY_URL: ${{ github.server_url }}/${{ github.repository }}
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - name: Name the registry, whose paths are in lower case
        run: echo "REGISTRY=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" >>"$GITHUB_ENV"
      - name: Install cosign, skopeo and gh
        run: |
          make publishing-tools
          tools/install.sh gh
      # GHCR lists signatures in a fallback tag, which conda-forge's cosign 3.0.4 writes so that Kyverno finds none (cosign issue 4641).
      - name: Replace cosign with a newer one
        run: GOBIN="$PWD/bin/publishing/bin" go install github.com/sigstore/cosign/v3/cmd/cosign@v3.1.7
      - run: make release
      - run: make release-worker
      - run: make check-images
      - run: make test-archive
      - name: Sign in to the registry
        env:
          TOKEN: ${{ github.token }}
        run: bin/publishing/bin/cosign login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
      - run: make publish-worker
      - run: make publish
      - name: Draft the release
        env:
          GH_TOKEN: ${{ github.token }}
          PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: gh release create "$VERSION" dist/release/* --verify-tag --draft --prerelease="$PRERELEASE" --notes "See CHANGELOG.md."
