#!/usr/bin/env bash
# install.sh PACKAGE... installs the Debian packages that are missing, so a prepared machine needs neither network
# access nor root. On other systems it only lists the packages, and tests report any that are missing.
set -euo pipefail

if ! command -v dpkg-query >/dev/null; then
  echo "not a Debian machine: make sure that these are installed: $*" >&2
  exit 0
fi
missing=()
for package in "$@"; do
  [ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
done
[ "${#missing[@]}" -gt 0 ] || exit 0

as=()
if [ "$(id -u)" != 0 ]; then
  command -v sudo >/dev/null || { echo "install these first, as root: apt-get install ${missing[*]}" >&2; exit 1; }
  as=(sudo)
fi
echo "installing ${missing[*]}"
# Another apt process may hold the lock. apt-get install can wait for it, but apt-get update has to be retried.
until output=$("${as[@]}" env LC_ALL=C apt-get update -qq 2>&1); do
  [[ $output == *"Could not get lock"* && $SECONDS -lt 300 ]] || { echo "$output" >&2; exit 1; }
  sleep 2
done
"${as[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=300 \
  install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
