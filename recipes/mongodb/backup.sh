# Writes a dump of all databases, with the operations during the dump that make it consistent.
set -euo pipefail
printf %s "$DATABASE" >DATABASE

# The server has the user radial_admin if the resource's own is no administrator.
export LOGIN=radial_admin SECRET=$INTERNAL_KEY
mongosh --quiet --nodb --eval 'void disableTelemetry(); const { NAME, HOST, LOGIN, SECRET } = process.env;
new Mongo(`mongodb://${LOGIN}:${SECRET}@${HOST}/?authSource=admin&replicaSet=${NAME}`).getDB("admin").runCommand({ listDatabases: 1 })' \
  &>/dev/null || LOGIN=$USERNAME SECRET=$PASSWORD

# The option --gzip writes the same format, but only at a slow level.
mongodump --host="$NAME/$HOST" --username="$LOGIN" --authenticationDatabase=admin --oplog --archive <<<"$SECRET" |
  gzip -1 >databases.archive.gz
