# shellcheck shell=bash
# These functions run in the pod of a server, as the user $USERNAME who owns the database $DATABASE.
export MYSQL_PWD=$PASSWORD
options=(-h 127.0.0.1 -u "$USERNAME" --default-character-set=utf8mb4)
sql() { mysql "${options[@]}" -N "$DATABASE" "$@"; }

renew() { sql -e "DROP DATABASE $DATABASE; CREATE DATABASE $DATABASE"; }

# fill loads a public file without its own database and definers, as MySQL 8.0 would.
fill() {
  sql -e 'ALTER DATABASE COLLATE utf8mb4_unicode_ci; CREATE TABLE migration_keys (id char(36) PRIMARY KEY)'
  sed -E '/^((DROP|CREATE) (DATABASE|SCHEMA)|USE) / d; s/DEFINER=[^ *]+//; s/\bsakila\.//g; s/NO_AUTO_CREATE_USER,//' |
    sql --init-command="SET restrict_fk_on_non_standard_key = OFF, foreign_key_checks = 0, sql_mode = ''"
}

# A column that was loaded from a dump repeats the character set of its collation.
describe() {
  sql -e 'SELECT @@collation_database'
  mysqldump "${options[@]}" --routines --events --hex-blob --no-tablespaces --skip-comments --set-gtid-purged=OFF "$DATABASE" |
    sed -E "s/DEFINER=.$USERNAME.@/DEFINER=owner@/; s/ CHARACTER SET \w+ COLLATE / COLLATE /"
}

migrate() {
  sql -e "SELECT CONCAT('ALTER TABLE \`', table_name, '\` COMMENT ''migrated'';') FROM information_schema.tables
    WHERE table_schema = DATABASE() AND table_type = 'BASE TABLE' LIMIT 10" | sql --init-command="SET sql_mode = ''"
  sql -e 'CREATE TABLE migrated (id char(36), FOREIGN KEY (id) REFERENCES migration_keys (id))'
}
