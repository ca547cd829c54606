#!/usr/bin/env bash
# build.sh DIR builds the manual's site into dist/site. It installs MkDocs and Mermaid into DIR, unless they are there.
set -euo pipefail
dir=$1 here=$(dirname "${BASH_SOURCE[0]}")

# Material for MkDocs does not work with MkDocs 2.
"$here/../conda-package.sh" "$dir" mkdocs-material 9.7.6 mkdocs 1.6.1 markdown 3.11 pymdown-extensions 10.21
[ -x "$dir/bin/mkdocs" ] || exit 1

mermaid=11.12.2
export MERMAID_ARCHIVE=$dir/mermaid-$mermaid.tgz
[ -f "$MERMAID_ARCHIVE" ] || npm pack --loglevel=error --pack-destination "$dir" "mermaid@$mermaid"

NO_MKDOCS_2_WARNING=1 PYTHONDONTWRITEBYTECODE=1 "$dir/bin/mkdocs" build --strict --config-file "$here/mkdocs.yml"
