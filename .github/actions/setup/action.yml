name: Set up
description: Installs Go and micromamba. The Makefile builds or installs everything else.
inputs:
  go-cache:
    description: Whether to restore and save Go's caches. A job that does so itself turns this off.
    default: "true"
outputs:
  go-version:
    description: The installed version of Go.
    value: ${{ steps.go.outputs.go-version }}
runs:
  using: composite
  steps:
    # In a container, the checkout belongs to another user.
    - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      shell: bash
    - id: go
      uses: actions/setup-go@v7
      with:
        go-version: "1.27"
        check-latest: true
        # A release is built from its source alone.
        cache: ${{ inputs.go-cache == 'true' && github.ref_type != 'tag' }}
        cache-dependency-path: "**/go.sum"
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
