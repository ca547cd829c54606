#!/usr/bin/env bash
# node.sh DIR VERSION provides the Node.js that the dashboard's tools need. It prefers the one in PATH, then installs
# VERSION from conda-forge into DIR, and then tries Debian's. It fails with the reason if none is recent enough.
set -euo pipefail
tools=$(dirname "${BASH_SOURCE[0]}")
PATH=$1/bin:$PATH

usable() {
  hash -r
  command -v npm >/dev/null && node -e '
    const [major, minor] = process.versions.node.split(".").map(Number);
    process.exit(major >= 24 || (major === 22 && minor >= 13) || (major === 20 && minor >= 19) ? 0 : 1)' 2>/dev/null
}

usable && exit 0
"$tools/conda-package.sh" "$1" nodejs "$2"
usable && exit 0
# Debian 12 has Node.js 18, so installing it would not help.
if debian=$(cut -d. -f1 /etc/debian_version 2>/dev/null) && [ "$debian" != 11 ] && [ "$debian" != 12 ]; then
  "$tools/install.sh" nodejs npm
fi
usable || { echo "the dashboard's tools need Node.js 20.19, 22.13 or newer with npm: install it, or micromamba" >&2; exit 1; }
