#!/usr/bin/env bash
# promtool.sh DIR puts Debian's promtool into DIR, unless it is there. It only unpacks the package, because installing that would start
# a server. If it cannot, it says so and succeeds, because the tests then report what they could not test.
set -euo pipefail
target=$1/promtool
[ ! -x "$target" ] || exit 0
mkdir -p "$1"
if installed=$(command -v promtool); then
  exec ln -sf "$installed" "$target"
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# Before Debian 13, the program is in the package of the server.
download() { (cd "$work" && { apt-get download promtool || apt-get download prometheus; }) >/dev/null 2>&1; }
if download || { apt-get update -qq >/dev/null 2>&1 && download; }; then
  dpkg-deb --extract "$work"/*.deb "$work/files"
  mv "$work/files/usr/bin/promtool" "$target"
else
  echo "cannot download promtool with apt-get: put it into PATH" >&2
fi
