# shellcheck shell=bash
# Says which data the server has; see job.sh. A database gets its id when it is created.
set -euo pipefail
NEO4J_USERNAME=$USERNAME NEO4J_PASSWORD=$PASSWORD cypher-shell -a "bolt://$HOST:7687" -d "$DATABASE" --format plain '
  CALL db.info() YIELD id RETURN "data " + id AS fact
  UNION ALL MATCH (n) WITH count(n) AS nodes WHERE nodes = 0 RETURN "empty" AS fact' | tr -d '"'
