#!/usr/bin/env bash
# Builds the dashboard in a temporary directory and fails if the result differs from the committed files. Compressed
# files are compared by their content, because their bytes depend on the version of Node.js.
set -euo pipefail
committed=$PWD/internal/controlplane/view/dashboard/dist
built=$(mktemp -d)
trap 'rm -rf "$built"' EXIT

(cd web && npm run --silent build -- --outDir "$built" --logLevel warn)
stale() { echo "the built dashboard does not match its source: run make dashboard, and commit the result" >&2; exit 1; }
diff <(cd "$committed" && find . -type f | sort) <(cd "$built" && find . -type f | sort) || stale
diff --recursive --brief --exclude '*.br' "$committed" "$built" || stale
find "$committed" -name '*.br' -print0 | xargs -0 node -e '
  const { readFileSync } = require("node:fs"), { brotliDecompressSync } = require("node:zlib");
  const matches = (file) => brotliDecompressSync(readFileSync(file)).equals(readFileSync(file.slice(0, -3)));
  process.exit(process.argv.slice(1).every(matches) ? 0 : 1)' || stale
