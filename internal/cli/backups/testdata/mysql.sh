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
