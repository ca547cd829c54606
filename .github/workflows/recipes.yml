name: Recipes
on:
  workflow_call:
  workflow_dispatch:
permissions:
  contents: read
jobs:
  # The other jobs run in a container, which can run no image.
  kind:
    strategy:
      fail-fast: false
      matrix:
        settings: ["", tools/recipecheck/replicated.yaml]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: go install sigs.k8s.io/kind@v0.30.0
      - name: Run the bundled databases in their official images
        env:
          SETTINGS: ${{ matrix.settings }}
        run: tools/recipecheck/kind.sh SETTINGS="$SETTINGS"
