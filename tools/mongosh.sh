#!/usr/bin/env bash
# mongosh.sh DIR VERSION NODE_VERSION installs MongoDB's npm package of its shell as DIR/bin/mongosh, unless it is there. DIR has its own
# Node.js, so that it also works in a container. Without micromamba, the tests report what they could not test.
set -euo pipefail
dir=$1 version=$2

"$(dirname "${BASH_SOURCE[0]}")/conda-package.sh" "$dir" nodejs "$3"
[ -d "$dir" ] || exit 0
! grep -qsx "# mongosh $version" "$dir/bin/mongosh" || exit 0

# The optional packages would be compiled. They serve Kerberos and client-side encryption.
PATH=$dir/bin:$PATH npm install --prefix "$dir/shell" --ignore-scripts --omit=optional --no-audit --no-fund --loglevel=error \
  "mongosh@$version"
install /dev/stdin "$dir/bin/mongosh" <<SCRIPT
#!/bin/sh
# mongosh $version
bin=\$(dirname "\$(readlink -f "\$0")")
exec "\$bin/node" "\$bin/../shell/node_modules/mongosh/bin/mongosh.js" "\$@"
SCRIPT
