serve() {
  for name in old new other; do
    echo "CREATE DATABASE $name; CREATE USER $name IDENTIFIED BY '${PASSWORD//\'/\'\'}' REQUIRE SSL; GRANT ALL ON $name.* TO $name;"
  done >init.sql
  mysqld --no-defaults --initialize-insecure --datadir="$PWD/data"
  mysqld --no-defaults --daemonize --datadir="$PWD/data" --socket="$PWD/socket" --loose-mysqlx=OFF --skip-name-resolve \
    --ssl-cert="$PWD/server.crt" --ssl-key="$PWD/server.key" --log-bin-trust-function-creators
  mysql --socket="$PWD/socket" -u root <init.sql
}
sql() { MYSQL_PWD=$PASSWORD mysql -N -n --protocol=TCP --default-character-set=utf8mb4 -h "$HOSTNAME" -u "$DB" "$DB" "$@"; }
seed() {
  sql <<'SQL'
CREATE TABLE a (id serial, v text);
CREATE TABLE `Odd ' ``ü` (id bigint unsigned, data blob, FOREIGN KEY (id) REFERENCES a (id));
CREATE FUNCTION f() RETURNS int DETERMINISTIC RETURN 1;
CREATE VIEW w AS SELECT id, v FROM a WHERE f();
CREATE TRIGGER t BEFORE INSERT ON a FOR EACH ROW SET NEW.v = LOWER(NEW.v);
CREATE EVENT e ON SCHEDULE EVERY 1 YEAR DISABLE DO DO 1;
INSERT INTO a (v) VALUES ('FIRST');
INSERT INTO `Odd ' ``ü` VALUES (1, 'ü'), (NULL, 0x00ff);
SQL
}
change() { sql -e "INSERT INTO a (v) VALUES ('SECOND'); CREATE TABLE b (id bigint unsigned, FOREIGN KEY (id) REFERENCES a (id))"; }
show() { sql -e "SELECT v FROM w ORDER BY id; SELECT data FROM \`Odd ' \`\`ü\` WHERE id; SHOW TABLES LIKE 'b'"; }
hold() { { echo "SELECT 'connected';" && cat; } | sql; }

admin() { mysql --socket="$PWD/socket" -u root "$DB" "$@"; }
# complicate adds what an owner can neither dump nor load in a plain way.
complicate() {
  admin -e "CREATE USER reader IDENTIFIED BY 'reads-all'; GRANT ALL ON $DB.* TO reader; GRANT SHOW_ROUTINE ON *.* TO reader;
    CREATE PROCEDURE of_root() DO 1"
  sql <<'SQL'
ALTER DATABASE COLLATE utf8mb4_bin;
SET restrict_fk_on_non_standard_key = OFF;
CREATE TABLE kinds (n int, f float, escapes text, word text, nothing text, bits bit(3), e enum('2', '1'), twice int AS (2 * n), KEY (n));
CREATE TABLE loose (n int, FOREIGN KEY (n) REFERENCES kinds (n));
INSERT INTO kinds VALUES (1, 1234567, '\\\'\n\r\t\0', 'NULL', NULL, 5, '1', DEFAULT);
SQL
}
show_details() { sql -e "SELECT CONCAT_WS(' ', f + 0e0, HEX(escapes), word, nothing, bits + 0, e, twice, @@collation_database) FROM kinds"; }
obstruct() { admin -e 'SET GLOBAL sql_require_primary_key = ON'; }
