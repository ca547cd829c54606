name: CI
on:
  pull_request:
  push:
    branches: [main]
  workflow_call:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  ci:
    strategy:
      fail-fast: false
      matrix:
        # A test in tools/testrun proves that these parts add up to .ci/run without an argument.
        part: [check, test, integration, slow-upgrades, slow-installations, slow-controllers, slow-other]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The tests install Debian's packages, and give the pods of the bundled databases their own namespaces.
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init
      volumes: ["/usr/local/lib/android:/usr/local/lib/android", "/usr/share/dotnet:/usr/share/dotnet"]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - id: setup
        uses: ./.github/actions/setup
        with:
          go-cache: "false"
      # The first job that ends saves a cache. The checks and the tests compile different things, so each kind has its own.
      - if: github.ref_type != 'tag'
        uses: actions/cache@v6
        with:
          path: |
            ~/go/pkg/mod
            ~/.cache/go-build
            ~/.cache/staticcheck
          key: go-${{ matrix.part == 'check' && 'checks' || 'tests' }}-${{ steps.setup.outputs.go-version }}-${{ hashFiles('**/go.sum') }}
      - if: github.ref_type != 'tag' && matrix.part != 'check'
        uses: ./.github/actions/cached-programs
      - run: .ci/run ${{ matrix.part }}
  long:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init
      volumes: ["/usr/local/lib/android:/usr/local/lib/android", "/usr/share/dotnet:/usr/share/dotnet"]
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # The tests are selected by what has changed since the base.
          persist-credentials: false
      - uses: ./.github/actions/setup
      - uses: ./.github/actions/cached-programs
      # BuildKit would be a container within a container.
      - run: make test-long-changed BASE="origin/$GITHUB_BASE_REF" CONTAINERS=0
