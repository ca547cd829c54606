# Writes a consistent dump of the resource's database.
set -euo pipefail
MYSQL_PWD=$PASSWORD mysqldump -h "$HOST" --user="$USERNAME" --single-transaction --routines --events --set-gtid-purged=OFF \
  --no-tablespaces --max-allowed-packet=1G -- "$DATABASE" | gzip >database.sql.gz
