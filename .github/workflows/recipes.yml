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
      # kind's nodes are unconfined, so the profile of the runner's own MySQL would attach to /usr/sbin/mysqld in a pod.
      - name: Unload AppArmor's profile for MySQL
        run: |
          if sudo grep --quiet '^/usr/sbin/mysqld ' /sys/kernel/security/apparmor/profiles; then
            sudo apparmor_parser --remove /etc/apparmor.d/usr.sbin.mysqld
          fi
      # The default node of this version is within one minor version of the runner's kubectl.
      - run: go install sigs.k8s.io/kind@v0.33.0
      - name: Run the bundled databases in their official images
        env:
          SETTINGS: ${{ matrix.settings }}
        run: tools/recipecheck/kind.sh SETTINGS="$SETTINGS"
      - if: failure()
        run: kind export logs --name recipes "$RUNNER_TEMP/kind"
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: kind-logs-${{ strategy.job-index }}-${{ github.run_attempt }}
          path: ${{ runner.temp }}/kind
