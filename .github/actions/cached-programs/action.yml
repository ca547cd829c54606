name: Cached programs
description: Restores the tests' programs that few changes affect, each under a checksum of its sources, and saves them after the job.
runs:
  using: composite
  steps:
    - id: keys
      run: make --silent cache-keys >>"$GITHUB_OUTPUT"
      shell: bash
    - uses: actions/cache@v6
      with:
        path: |
          bin/devcluster
          bin/kubectl
        key: kubernetes-${{ steps.keys.outputs.kubernetes }}
    - uses: actions/cache@v6
      with:
        path: |
          bin/helm
          bin/registry
        key: tools-${{ steps.keys.outputs.tools }}
    # A restored program is older than the checkout, so make would build it again.
    - run: touch --no-create bin/devcluster bin/kubectl bin/helm bin/registry
      shell: bash
