# Writes a consistent dump of the resource's database, with its collation.
set -euo pipefail
export MYSQL_PWD=$PASSWORD
options=(-h "$HOST" --user="$USERNAME" --default-character-set=utf8mb4 --max-allowed-packet=1G)
dump_options=("${options[@]}" --single-transaction --set-gtid-purged=OFF --no-tablespaces)
session="SET sql_mode = '', time_zone = '+00:00', group_concat_max_len = 1 << 24, max_execution_time = 0, net_write_timeout = 86400,
  sql_select_limit = ~0, transaction_isolation = 'REPEATABLE-READ'"
sql() { mysql "${options[@]}" --init-command="$session" --binary-mode --raw --quick -N --database="$DATABASE" "$@"; }
save() { { sql -e "SELECT CONCAT('ALTER DATABASE COLLATE ', @@collation_database, ';')" && "$@"; } | compress >database.sql.gz; }

quoted() { echo "CONCAT('\`', REPLACE(CONVERT($1 USING utf8mb4), '\`', '\`\`'), '\`')"; }

# dump runs mysqldump. That cannot read routines and events in a database with a quote or a backslash in its name, so programs does.
dump() {
  local run=(mysqldump "${dump_options[@]}" "$@")
  [[ $DATABASE == *[\'\"\\]* ]] || { "${run[@]}" -- "$DATABASE"; return; }

  [[ $* != *--routines* ]] || programs routine routine_type || return
  "${run[@]}" --skip-routines --skip-events -- "$DATABASE" || return
  [[ $* != *--events* ]] || { programs event "'EVENT'" && echo '-- Dump completed'; }
}

# programs prints each routine or event, as $1 says, with the settings under which it was created. $2 is the SQL for its kind.
programs() {
  sql -e "SELECT 'SET character_set_results = binary; SELECT @@collation_database;';
    SELECT CONCAT('SHOW CREATE ', $2, ' ', $(quoted "$1_name"), ';') FROM information_schema.$1s WHERE $1_schema = DATABASE()" |
    sql --skip-raw | LC_ALL=C awk -F '\t' -v q="'" '
      function set(name, value) { print "/*!50003 SET @saved_" name " = @@" name " */ ;\n/*!50003 SET " name " = " q value q " */ ;" }
      function reset(name) { print "/*!50003 SET " name " = @saved_" name " */ ;" }
      function unescape(text,  parts, count, i) {
        count = split(text, parts, /\\\\/)
        for (i = 1; i <= count; i++) {
          gsub(/\\n/, "\n", parts[i]); gsub(/\\t/, "\t", parts[i]); gsub(/\\0/, sprintf("%c", 0), parts[i])
          text = i == 1 ? parts[i] : text "\\" parts[i]
        }
        return text
      }
      NR == 1 { collation = $0; next }
      $(NF - 3) !~ /^CREATE / { print "This user may not read the definition of " $1 "." >"/dev/stderr"; exit 1 }
      {
        if ($NF != collation) print "ALTER DATABASE COLLATE " $NF ";"
        if (NF == 7) set("time_zone", $3)
        set("sql_mode", $2); set("character_set_client", $(NF - 2)); set("collation_connection", $(NF - 1))
        print "DELIMITER ;;\n" unescape($(NF - 3)) " ;;\nDELIMITER ;"
        reset("sql_mode"); reset("character_set_client"); reset("collation_connection")
        if (NF == 7) reset("time_zone")
        if ($NF != collation) print "ALTER DATABASE COLLATE " collation ";"
      }'
}

# set_stale_views_aside keeps the views that no longer work from mysqldump, which would fail. No server could create them, so their
# definitions get a file of their own.
set_stale_views_aside() {
  local checks name view
  checks=$(sql -e "SELECT CONCAT('CHECK TABLE ', $(quoted table_name), ';') FROM information_schema.tables
    WHERE table_schema = DATABASE() AND table_type = 'VIEW'" | sql --skip-raw)
  while IFS= read -r name; do
    printf -v view %b "$name"
    dump_options+=("--ignore-table=$view")
    view=${view#"$DATABASE".}
    sql -e "SHOW CREATE VIEW \`${view//\`/\`\`}\`" | sed -z 's/^[^\t]*\t//; s/\t[^\t]*\t[^\t]*$/;\n/' >>stale-views.sql
    echo "note: The view $name no longer works, so a restore leaves it out. The backup's file stale-views.sql has its definition."
  done < <(awk -F '\t' 'tolower($3) == "error" && !seen[$1]++ { print $1 }' <<<"$checks")
}

# row_queries prints two queries for each table. One returns the beginning of an INSERT, and the other a line of values for each row.
row_queries() {
  sql <<'SQL'
SELECT CONCAT('SELECT ', QUOTE(CONCAT('INSERT INTO ', MIN(tab), ' (', GROUP_CONCAT(col ORDER BY position), ') VALUES')), '; ',
  'SELECT CONCAT("(", ', GROUP_CONCAT('IF(', col, ' <=> NULL, "', IF(computed, 'DEFAULT', 'NULL'), '", ', REPLACE(CASE
    WHEN computed THEN '"DEFAULT"'
    WHEN type = 'float' THEN 'CONCAT(? + 0e0)'
    WHEN type = 'bit' THEN 'CONCAT(CAST(? AS UNSIGNED))'
    WHEN type REGEXP 'binary|blob|geom|point|linestring|polygon|vector' THEN 'CONCAT("x''", HEX(?), "''")'
    ELSE 'REPLACE(QUOTE(CONVERT(? USING utf8mb4)), "\\n", "\\\\n")' END, '?', col), ')' ORDER BY position SEPARATOR ', ",", '),
  ', ")") FROM ', MIN(tab), ';')
FROM (SELECT HEX(table_name) id, ordinal_position position, CONVERT(data_type USING utf8mb4) type, generation_expression <> '' computed,
    CONCAT('`', REPLACE(CONVERT(table_name USING utf8mb4), '`', '``'), '`') tab,
    CONCAT('`', REPLACE(CONVERT(column_name USING utf8mb4), '`', '``'), '`') col
  FROM information_schema.columns WHERE table_schema = DATABASE() AND table_name IN (SELECT table_name FROM information_schema.tables
    WHERE table_schema = DATABASE() AND table_type = 'BASE TABLE' AND UPPER(engine) NOT IN ('MRG_MYISAM', 'FEDERATED'))) columns
GROUP BY id ORDER BY id
SQL
}

# inserts joins those lines to statements of a megabyte. It fails at the NULL that takes the place of a row above max_allowed_packet.
inserts() {
  LC_ALL=C awk 'function finish() { if (size) print ";"; size = 0 }
    in_name || /^INSERT INTO / { finish(); beginning = in_name ? beginning "\n" $0 : $0; in_name = (in_name + gsub(/`/, "`")) % 2; next }
    !/^\(/ { exit 1 }
    size + length($0) > 1000000 { finish() }
    { printf "%s%s", size ? "," : beginning " ", $0; size += length($0) }
    END { finish() }'
}

# mysqldump rounds a FLOAT to six digits, so exact_dump takes only the definitions from it. It fails if a table changes in the meantime.
exact_dump() {
  local queries
  queries=$(row_queries) &&
    dump --no-data --skip-triggers --routines --skip-comments &&
    echo "SET NAMES utf8mb4; SET time_zone = '+00:00', foreign_key_checks = 0, sql_mode = 'NO_AUTO_VALUE_ON_ZERO';" &&
    sql <<<"START TRANSACTION WITH CONSISTENT SNAPSHOT; $queries" | inserts &&
    dump --no-data --no-create-info --events &&
    [[ $(row_queries) == "$queries" ]]
}

set_stale_views_aside
floats=$(sql -e "SELECT COUNT(*) FROM information_schema.columns WHERE table_schema = DATABASE() AND data_type = 'float'")
if ((floats == 0)); then
  save dump --routines --events
elif ! save exact_dump; then
  save dump --routines --events
  # See job.sh for this file.
  echo "It rounds FLOAT columns to six digits, because a table was altered during the backup, or a row exceeds half of the server's" \
    "max_allowed_packet." >ROUNDED
fi
