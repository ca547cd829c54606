name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  recipes:
    uses: ./.github/workflows/recipes.yml
  make:
    strategy:
      fail-fast: false
      matrix:
        target: [test, test-all, test-flux, race, promises, vulncheck]
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    # Random tests have fixed seeds everywhere else. A failure prints the seed that repeats it.
    env:
      RADIAL_SEED: ${{ github.run_id }}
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
      - run: make ${{ matrix.target }} PROMISESTIME=60m CONTAINERS=0
      - if: failure() && matrix.target == 'promises'
        uses: actions/upload-artifact@v7
        with:
          name: histories
          path: bin/promises
