# Replaces the resource's database. MySQL can neither rename a database nor roll back its creation, so the backup must
# first load into a trial database. RESTORE_TRIAL is "schema" if the rows have loaded into a throwaway server and fit on this one's
# volume, and "none" if this is a throwaway server.
set -euo pipefail
export MYSQL_PWD=$PASSWORD
trial=radial_restore_trial
sql() { mysql -h "$HOST" --user="$USERNAME" --default-character-set=utf8mb4 --binary-mode --max-allowed-packet=1G "$@"; }
drop() { sql -e "SET lock_wait_timeout = 60; DROP DATABASE IF EXISTS \`${1//\`/\`\`}\`"; }
# portable leaves out what this server may not have: the names of the backup's database and users, and the modes that 8.0 has removed.
portable() {
  local name='`([^`]|``)*`' modes='NO_AUTO_CREATE_USER|NO_(FIELD|KEY|TABLE)_OPTIONS|DB2|MAXDB|MSSQL|MYSQL323|MYSQL40|ORACLE|POSTGRESQL'
  LC_ALL=C sed -E "/^(\/\*!5[0-9]{4} |CREATE DEFINER=)/ s/DEFINER=$name@$name/DEFINER=CURRENT_USER/; s/^(ALTER DATABASE) $name/\1/
    /^\/\*!50003 SET sql_mode / { s/\b($modes)\b,?//g; s/,'/'/ }"
}
# schema leaves out the rows, except for the first statement, which proves that the user may insert.
schema() { LC_ALL=C sed '/^DELIMITER ;;$/,/^DELIMITER ;$/ b; 0,/^INSERT INTO `/ b; /^INSERT INTO `/ { /);$/ d }'; }
# load replaces the database $1 with what the filter $2 leaves of the backup.
load() {
  drop "$1"
  sql -e "CREATE DATABASE \`${1//\`/\`\`}\` ${collation:+COLLATE $collation}"
  { echo "${restriction:+SET restrict_fk_on_non_standard_key = OFF;}" && gzip -dc database.sql.gz; } | "$2" | portable | sql --database="$1"
}

gzip -dc database.sql.gz | tail -n 1 | grep -q '^-- Dump completed' || {
  echo "The backup is incomplete or damaged. Nothing was changed." >&2
  exit 1
}
# An earlier backup names no collation, so the database keeps its own, unless an interrupted restore has dropped it.
collation=$(sql -N --database="$DATABASE" -e 'SELECT @@collation_database' 2>/dev/null) || true
# MySQL 8.4 keeps a foreign key to columns that are not unique, but creates one only on request.
restriction=$(sql -N -e "SHOW VARIABLES LIKE 'restrict_fk_on_non_standard_key'")

leftover="note: A copy of the data may remain on the server's volume. The next restore removes it, and so does this statement:"
trap 'drop $trial || echo "$leftover DROP DATABASE IF EXISTS $trial;"' EXIT
case ${RESTORE_TRIAL-} in
  none) ;;
  schema) echo "progress: trying the schema" && load $trial schema ;;
  *) echo "progress: loading the trial database" && load $trial cat ;;
esac
drop $trial
trap - EXIT

sh -c "${BEFORE_OVERWRITE-}" # See job.sh.
echo "progress: loading the database"
load "$DATABASE" cat
[[ $(gzip -dc database.sql.gz | head -c 14) == 'ALTER DATABASE' ]] || sql -N --database="$DATABASE" <<'SQL'
SELECT CONCAT('note: The database gets the collation ', @@collation_database, ', which none of its tables has. ALTER DATABASE changes it.')
  FROM information_schema.tables WHERE table_schema = DATABASE() HAVING SUM(table_collation = @@collation_database) = 0
SQL
