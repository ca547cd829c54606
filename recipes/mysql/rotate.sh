# Changes the user's password with the user's own login. With OVERLAP, the server retains the old one until the last step.
set -euo pipefail
with() { MYSQL_PWD=$1 mysql -h "${3:-$HOST}" --connect-timeout=10 --default-character-set=utf8mb4 --user="$USERNAME" <<<"$2"; }
set_to() {
  printf "SET sql_mode = ''; ALTER USER CURRENT_USER() IDENTIFIED BY '%s'" "$(printf %s "$1" | sed -z "s/[\\\\']/&&/g; s/\n/\\\\n/g")"
}

if [[ $ROTATION_STEP == retire ]]; then
  with "$NEW_PASSWORD" "$(set_to "$NEW_PASSWORD"); ALTER USER CURRENT_USER() DISCARD OLD PASSWORD"
elif [[ $ROTATION_STEP == prepare && -z $OVERLAP ]]; then
  with "$OLD_PASSWORD" 'DO 1'
  exit
elif ! with "$NEW_PASSWORD" 'DO 1' 2>/dev/null; then
  # After an abandoned rotation, the old password is the secondary one, which RETAIN would replace.
  with "$OLD_PASSWORD" "$(set_to "$OLD_PASSWORD"); $(set_to "$NEW_PASSWORD") ${OVERLAP:+RETAIN CURRENT PASSWORD}"
fi

# The logins wait for the replicas. They also fill each server's cache, without which some drivers need TLS.
has_followed() {
  if with "$OLD_PASSWORD" 'DO 1' "$1" 2>/dev/null && [[ $ROTATION_STEP == retire ]]; then
    echo "$1 still accepts the old password."
    return 1
  fi
  with "$NEW_PASSWORD" 'DO 1' "$1"
}
for ((i = 0; i < REPLICAS; i++)); do
  until has_followed "$NAME-$i.$DOMAIN"; do
    ((SECONDS < 120)) || exit 1
    sleep 1
  done
done
