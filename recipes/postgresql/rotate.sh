# Changes the user's password with the user's own login. PostgreSQL accepts one password, and keeps its sessions open.
set -euo pipefail
export PGHOST=$HOST PGUSER=$USERNAME PGDATABASE=$DATABASE PGCONNECT_TIMEOUT=10
# With a controlling terminal, psql would read a new password from that.
with() { PGPASSWORD=$1 $(type -P setsid) psql -X -q -w -o /dev/null -c "$2"; }

if [[ $ROTATION_STEP == prepare ]]; then
  with "$OLD_PASSWORD" SELECT
  exit
fi
# An operator or a restart may apply the password too. \password sends only a hash, which the server may log.
until with "$NEW_PASSWORD" SELECT; do
  ((SECONDS < 60)) || exit 1
  with "$OLD_PASSWORD" '\password' <<<"$NEW_PASSWORD"$'\n'"$NEW_PASSWORD" || sleep 1
done
