# Writes a dump of all databases, with the operations during the dump that make it consistent.
set -eu
printf %s "$DATABASE" >DATABASE
exec mongodump --host="$NAME/$HOST" --username="$USERNAME" --authenticationDatabase=admin \
  --oplog --gzip --archive=databases.archive.gz <<<"$PASSWORD"
