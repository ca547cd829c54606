# shellcheck shell=bash
# Adds the new password to each server, and later removes the old one. Valkey does not replicate its users.
set -euo pipefail
with() { REDISCLI_AUTH=$1 timeout 10 valkey-cli -e -h "$host" "${@:2}"; }

for ((i = 0; i < REPLICAS; i++)); do
  host=$NAME-$i.$DOMAIN
  with "$NEW_PASSWORD" ping &>/dev/null || printf '>%s' "$NEW_PASSWORD" | with "$OLD_PASSWORD" -x acl setuser default
  [[ $ROTATION_STEP == prepare ]] || printf %s "$NEW_PASSWORD" | with "$NEW_PASSWORD" -x config set masterauth
  [[ $ROTATION_STEP != retire ]] || printf '>%s' "$NEW_PASSWORD" | with "$NEW_PASSWORD" -x acl setuser default resetpass
done
