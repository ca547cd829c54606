name: Set up
description: Installs Go and micromamba. The Makefile builds or installs everything else.
inputs:
  go-cache:
    description: Whether to restore and save Go's caches. A job that does so itself turns this off.
    default: "true"
  free-disk:
    description: Whether to delete the runner's SDKs for Android and .NET. A job in a container must mount their folders.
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
    # GitHub promises only 14 GB, which Go's caches, Kubernetes and the database servers have to share.
    - if: inputs.free-disk == 'true' && runner.environment == 'github-hosted'
      run: |
        as=()
        [ "$(id -u)" = 0 ] || as=(sudo)
        for sdk in /usr/local/lib/android /usr/share/dotnet; do
          [ ! -d "$sdk" ] || "${as[@]}" find "$sdk" -mindepth 1 -delete
        done
        df -h .
      shell: bash
    # Without zstd, which a container may lack, the caches are compressed with gzip on one core.
    - run: tools/install.sh zstd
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
