version: 2
updates:
  # The modules share one pull request, because a test requires that they agree on versions.
  - package-ecosystem: gomod
    directories: [/, /devcluster, /tools/*, /test/bench/*]
    schedule:
      interval: weekly
    groups:
      go:
        patterns: ["*"]
    # The modules of Kubernetes move together, with the replace directives of devcluster/go.mod.
    ignore:
      - dependency-name: k8s.io/*
      - dependency-name: sigs.k8s.io/controller-runtime
  # The built dashboard is committed, so such a pull request may need `make dashboard`.
  - package-ecosystem: npm
    directory: /web
    schedule:
      interval: monthly
    groups:
      dashboard:
        patterns: ["*"]
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/*]
    schedule:
      interval: monthly
