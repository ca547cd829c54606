#!/usr/bin/env bash
# npm-package.sh DIR NAME VERSION NODE_VERSION installs the program of an npm package as DIR/bin/NAME, unless it is there. DIR has its own
# Node.js, so that it also works in a container. Without micromamba, the tests report what they could not test.
set -euo pipefail
dir=$1 name=$2 version=$3

"$(dirname "${BASH_SOURCE[0]}")/conda-package.sh" "$dir" nodejs "$4"
[ -d "$dir" ] || exit 0
! grep -qsx "# $name $version" "$dir/bin/$name" || exit 0

# The optional packages would be compiled. Those of mongosh serve Kerberos and client-side encryption.
PATH=$dir/bin:$PATH npm install --prefix "$dir/shell" --ignore-scripts --omit=optional --no-audit --no-fund --loglevel=error \
  "$name@$version"
install /dev/stdin "$dir/bin/$name" <<SCRIPT
#!/bin/sh
# $name $version
bin=\$(dirname "\$(readlink -f "\$0")")
exec "\$bin/node" "\$bin/../shell/node_modules/.bin/$name" "\$@"
SCRIPT
