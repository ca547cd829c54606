# Runs the backup's statements. They commit in batches, so replacing data with them could not be undone.
set -euo pipefail
cypher() { NEO4J_USERNAME=$USERNAME NEO4J_PASSWORD=$PASSWORD cypher-shell -a "bolt://$HOST:7687" -d "$DATABASE" --format plain "$@"; }
gzip -t database.cypher.gz
nodes=$(cypher 'MATCH (n) RETURN count(n)' | tail -n 1)
if [[ $nodes != 0 ]]; then
  echo "Neo4j can be restored only into an empty database: restore into a new resource. Nothing was changed." >&2
  exit 1
fi
sh -c "${BEFORE_OVERWRITE-}" # See job.sh.
gzip -dc database.cypher.gz | cypher --fail-fast
