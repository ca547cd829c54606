# Writes a dump of all databases, with the operations during the dump that make it consistent.
set -euo pipefail
printf %s "$DATABASE" >DATABASE

# Raise this number, also in format.sh, if the scripts of a release could not read the files. A backup without the file has format 1.
echo 1 >FORMAT

# The server has the user radial_admin if the resource's own is no administrator. The tools start much faster than the shell.
LOGIN=radial_admin SECRET=$INTERNAL_KEY
mongodump --host="$NAME/$HOST" --username="$LOGIN" --authenticationDatabase=admin --db=admin --collection=system.version --out=- \
  <<<"$SECRET" &>/dev/null || LOGIN=$USERNAME SECRET=$PASSWORD

# The option --gzip writes the same format, but only at a slow level and on one core.
mongodump --host="$NAME/$HOST" --username="$LOGIN" --authenticationDatabase=admin --oplog --archive <<<"$SECRET" |
  compress >databases.archive.gz
