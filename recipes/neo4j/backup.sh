# Exports the database as Cypher statements, because Community Edition has no online backup. Base64 protects them from
# the shell's quoting.
set -euo pipefail
NEO4J_USERNAME=$USERNAME NEO4J_PASSWORD=$PASSWORD cypher-shell -a "bolt://$HOST:7687" -d "$DATABASE" --format plain '
  CALL apoc.export.cypher.all(null, {streamStatements: true}) YIELD cypherStatements
  RETURN apoc.text.base64Encode(coalesce(cypherStatements, "")) AS statements' |
  tail -n +2 | tr -d '"' | base64 -d | gzip -1 >database.cypher.gz
