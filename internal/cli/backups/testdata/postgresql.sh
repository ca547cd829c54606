serve() {
  initdb -D data -U postgres -E UTF8 --no-sync -A trust >/dev/null
  printf '%s\n' 'local all all trust' 'hostssl all all all scram-sha-256' >data/pg_hba.conf
  pg_ctl start -D data -o "-h '*' -k $PWD -c fsync=off -c ssl=on -c ssl_cert_file=$PWD/server.crt -c ssl_key_file=$PWD/server.key"
  for name in old new other; do
    psql -q -h "$PWD" -U postgres -v name=$name -v password="$PASSWORD" <<'SQL'
CREATE ROLE :"name" LOGIN PASSWORD :'password';
CREATE DATABASE :"name" OWNER :"name";
\c :name
CREATE EXTENSION citext;
CREATE EXTENSION pg_stat_statements;
SQL
  done
}
sql() { PGPASSWORD=$PASSWORD psql -qAt -v ON_ERROR_STOP=1 -h "$HOSTNAME" -U "$DB" "$@"; }
seed() {
  sql <<'SQL'
CREATE SCHEMA "Odd ' one";
CREATE TYPE mood AS ENUM ('fine');
CREATE TYPE pair AS (a int, b mood);
CREATE TYPE span AS RANGE (subtype = float8);
CREATE TABLE a (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, v citext, n serial);
CREATE TABLE "Odd ' one"."ü p" (id int REFERENCES a, p pair) PARTITION BY HASH (id);
CREATE TABLE part PARTITION OF "Odd ' one"."ü p" FOR VALUES WITH (MODULUS 1, REMAINDER 0);
CREATE TABLE lines (line text);
CREATE FUNCTION f(mood) RETURNS bool LANGUAGE sql AS 'SELECT true';
CREATE AGGREGATE total(int) (sfunc = int4pl, stype = int);
CREATE STATISTICS s ON id, n FROM a;
CREATE VIEW w AS SELECT id, v FROM a WHERE f('fine');
CREATE MATERIALIZED VIEW m AS SELECT v FROM a;
INSERT INTO a (v) VALUES ('first');
INSERT INTO lines VALUES ('SET transaction_timeout = 0;');
SELECT lo_from_bytea(7, 'ü');
GRANT SELECT ON a TO other;
SQL
}
change() { sql -c "INSERT INTO a (v) VALUES ('second'); CREATE TABLE b (id int REFERENCES a)"; }
show() { sql -c "SELECT v FROM w, lines WHERE line ~ '^SET' ORDER BY id" -c "SELECT convert_from(lo_get(7), 'UTF8')" -c "SELECT to_regclass('b')"; }
hold() { sql -c "SELECT 'connected'" -f -; }

admin() { sql -h "$PWD" -U postgres -d "$DB" "$@"; }
# complicate adds what an owner can neither dump nor load in a plain way.
complicate() {
  admin -d postgres -c "DROP DATABASE $DB" -c "CREATE DATABASE $DB OWNER $DB TEMPLATE template0 LOCALE_PROVIDER builtin LOCALE 'C'"
  admin -c "CREATE ROLE reader LOGIN BYPASSRLS PASSWORD 'reads-all' IN ROLE $DB; CREATE EXTENSION citext; CREATE EXTENSION dblink"
  seed
  sql <<'SQL'
CREATE EXTENSION unaccent;
CREATE FUNCTION plain(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT unaccent($1)';
CREATE TABLE words (word text, plain text GENERATED ALWAYS AS (plain(word)) STORED);
INSERT INTO words VALUES ('café');
REVOKE ALL ON FUNCTION plain FROM PUBLIC;
REVOKE DELETE ON words FROM CURRENT_USER;
CREATE TABLE hidden AS SELECT 1;
ALTER TABLE hidden ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE MATERIALIZED VIEW visible AS SELECT count(*) FROM hidden;
SET app.tenant = 1;
CREATE MATERIALIZED VIEW needy AS SELECT current_setting('app.tenant');
CREATE TABLE days (day int PRIMARY KEY, note text) PARTITION BY LIST (day);
SELECT format('CREATE TABLE day_%s PARTITION OF days FOR VALUES IN (%1$s)', generate_series(1, 1100)) \gexec
SELECT count(lo_create(0)) FROM generate_series(1, 20000);
CREATE FUNCTION watch() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
SQL
  admin -c 'CREATE EVENT TRIGGER watch ON sql_drop EXECUTE FUNCTION watch()'
  sql -c "CREATE SCHEMA $DB; CREATE TABLE personal ()"
}
show_details() {
  sql -c "SELECT plain, has_function_privilege('other', 'plain(text)', 'EXECUTE'), has_table_privilege('words', 'DELETE'),
    (SELECT count(*) FROM hidden, visible), (SELECT count(*) FROM pg_largeobject_metadata),
    (SELECT count(*) FROM pg_namespace WHERE nspname ~ '^radial') FROM words"
}
obstruct() { admin -c "CREATE FUNCTION pi2() RETURNS float8 LANGUAGE internal AS 'dpi'"; }
