# shellcheck shell=bash
# Says which data the server has; see job.sh. Each server has its own UUID, but one that copies another also gets its built-in accounts,
# with the time at which the first volume was initialized.
set -euo pipefail
name=_utf8mb4\ 0x$(printf %s "$DATABASE" | od -An -v -tx1 | tr -d ' \n') # A restore that broke off may have dropped the database.
MYSQL_PWD=$INTERNAL_KEY mysql -h "$HOST" -u radial_replication -N <<SQL
SELECT CONCAT('data ', UNIX_TIMESTAMP(password_last_changed)) FROM mysql.user WHERE user = 'mysql.session' AND host = 'localhost';
SELECT 'empty' FROM DUAL WHERE NOT EXISTS (SELECT 1 FROM information_schema.tables WHERE table_schema = $name)
  AND NOT EXISTS (SELECT 1 FROM information_schema.routines WHERE routine_schema = $name)
  AND NOT EXISTS (SELECT 1 FROM information_schema.events WHERE event_schema = $name);
SQL
