# shellcheck shell=bash disable=SC2016 # The variables in quotes are those of JavaScript.
# Restores the backup in the working directory into a throwaway server, and validates every collection. The server listens only on a
# socket, and expires no documents.
set -euo pipefail

socket=/tmp/verify.sock
export HOME=/tmp URI=mongodb://${socket//\//%2F}/

# A container may start with a limit of 1,024 open files, and MongoDB needs one for each connection, collection and index.
(($(ulimit -Sn) >= 65536)) || ulimit -Sn 65536 2>/dev/null || ulimit -Sn hard

mkdir ../server
mongod --dbpath ../server --bind_ip $socket --wiredTigerCacheSizeGB 0.25 --setParameter ttlMonitorEnabled=false &>../server.log &
server=$!
trap 'kill -KILL $server' EXIT
until grep -qs 'Waiting for connections' ../server.log; do
  kill -0 $server || { tail ../server.log >&2 && exit 1; }
  sleep 0.2
done

# A backup from connection data has one database, and lacks the operations during its dump.
restore=(mongorestore --uri="$URI" --stopOnError --bypassDocumentValidation --numParallelCollections=1)
if [[ -e database.archive.gz ]]; then
  gzip -dc database.archive.gz | "${restore[@]}" --archive
else
  "${restore[@]}" --oplogReplay --gzip --archive=databases.archive.gz
fi

mongosh --quiet --nodb --eval 'void disableTelemetry();
const server = new Mongo(process.env.URI);
let collections = 0, documents = 0;
for (const database of server.getDBNames().filter((name) => !["admin", "config", "local"].includes(name))) {
  const own = server.getDB(database);
  for (const { name, type } of own.getCollectionInfos()) {
    if (type === "collection" && !own.runCommand({ validate: name }).valid) throw new Error(`${database}.${name} is damaged.`);
    if (type === "view" || name.startsWith("system.")) continue;
    collections++;
    documents += own.getCollection(name).countDocuments({});
  }
}
print(`proved ${collections} ${documents}`);'
