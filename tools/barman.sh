#!/usr/bin/env bash
# barman.sh DIR installs Debian's Barman into DIR, unless it is there. It gets a Python from conda-forge, so that the folder
# also runs in an image that has nothing else.
set -euo pipefail
dir=$1

"$(dirname "$0")/conda-package.sh" "$dir" python 3.11.17 psycopg2 2.9.11 boto3 1.43.107
if [ ! -d "$dir" ] || [ -e "$dir/bin/barman-cloud-wal-restore" ]; then exit 0; fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
(cd "$work" && apt-get download -qq python3-barman barman-cli-cloud)
for package in "$work"/*.deb; do dpkg --extract "$package" "$work"; done

cp -R "$work"/usr/lib/python3/dist-packages/* "$dir/lib/python3.11/site-packages/"
"$dir/bin/python3" -m compileall -q "$dir/lib/python3.11/site-packages/barman"
sed -i '1c #!/usr/bin/env python3' "$work"/usr/bin/*
cp "$work"/usr/bin/* "$dir/bin/"
