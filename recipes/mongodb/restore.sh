# Replaces all databases, and keeps the resource's user. mongorestore cannot leave out or rename anything while it replays
# the operations in a dump, so the backup is first restored to a server in this pod. That also proves that it is usable.
#
# A trial load into the real server would not save the second one. renameCollection copies the documents between databases, and refuses
# views and time series. Within the resource's database, backups would include the trial collections, also those of a killed restore,
# because mongodump --oplog cannot leave any out. An empty server gets no shortcut either: its clients may write during the load, so one
# that fails could not be undone, and the replay would add the backup's administrators.
set -euo pipefail

export SOURCE=$DATABASE
[[ ! -e DATABASE ]] || SOURCE=$(<DATABASE)
run() { printf '%s\n' "$1" >step.js && mongosh --quiet --nodb --eval 'void disableTelemetry()' --file step.js; }
literal() { printf %s "${1//\*/\\*}"; }

# Each job may use 200 MB to build an index. An archive is restored with at least as many jobs as have written it.
memory=${MEMORY_REQUEST:-0}
jobs=$((memory == 0 || memory >= 1536 ? 4 : memory < 1024 ? 1 : (memory - 512) / 256))

# A container may start with a limit of 1,024 open files, and MongoDB needs one for each connection, collection and index.
(($(ulimit -Sn) >= 65536)) || ulimit -Sn 65536 2>/dev/null || ulimit -Sn hard

# The throwaway server and the tools must fit into the memory limit of the resource's server together. So the server keeps its cache mostly
# empty, and below 2 GiB the tools collect their garbage early. With a smaller cache, the server would refuse large documents.
# Its sessions last a day, so that the cursors of the export outlast a stall of the last load.
((memory >= 2048)) || export GOGC=10
echo "progress: loading a throwaway server"
mkdir trial
mongod --dbpath trial --bind_ip 127.0.0.1 --port 27018 --nounixsocket --wiredTigerCacheSizeGB 0.25 --logpath trial.log \
  --wiredTigerEngineConfigString eviction_target=25 --setParameter localLogicalSessionTimeoutMinutes=1440 \
  --setParameter maxNumActiveUserIndexBuilds=$jobs --setParameter maxIndexBuildMemoryUsageMegabytes=$((jobs == 1 ? 50 : 200)) &
trial=$!
trap 'kill $trial' EXIT
until (: </dev/tcp/127.0.0.1/27018) 2>/dev/null; do
  kill -0 $trial
  sleep 0.2
done
mongorestore --port 27018 --stopOnError --bypassDocumentValidation --oplogReplay --gzip --archive=databases.archive.gz
run '
const { SOURCE, DATABASE, USERNAME } = process.env;
const trial = new Mongo("mongodb://127.0.0.1:27018/").getDB("admin");
const names = trial.runCommand({ listDatabases: 1 }).databases.map((d) => d.name);
if (SOURCE !== DATABASE && names.includes(SOURCE) && names.includes(DATABASE)) {
  throw new Error(`The backup has both ${SOURCE} and ${DATABASE}: restore it to a resource whose database is ${SOURCE}.`);
}
if (!names.includes(SOURCE)) {
  print(`note: The backup has no database ${SOURCE}. Its databases keep their names.`);
}
const logins = [{ user: USERNAME }, { "roles.role": { $in: ["root", "radialOwner"] } }];
trial.getCollection("system.users").deleteMany({ db: "admin", $or: logins });
trial.getCollection("system.roles").deleteMany({ db: "admin", role: "radialOwner" });'
if declare -F check_space >/dev/null; then check_space; fi # radial backup restore defines it if it has measured the volume.

# The last load must not run out of memory, so only a large pod keeps the throwaway server for it. A smaller one needs a file in between.
export GOGC=10
verified=(mongodump --port 27018 --numParallelCollections=$jobs --archive)
if ((memory < 2048)); then
  echo "progress: exporting the verified data"
  "${verified[@]}" | compress >checked.archive.gz
  verified=(gzip -dc checked.archive.gz)
  kill $trial
  trap - EXIT
fi

# The server has the user radial_admin if the resource's own is no administrator. The tools start much faster than the shell.
export LOGIN=radial_admin SECRET=$INTERNAL_KEY
mongodump --host="$NAME/$HOST" --username="$LOGIN" --authenticationDatabase=admin --db=admin --collection=system.version --out=- \
  <<<"$SECRET" &>/dev/null || LOGIN=$USERNAME SECRET=$PASSWORD
sh -c "${BEFORE_OVERWRITE-}" # See job.sh.
run '
const { NAME, HOST, LOGIN, SECRET } = process.env;
const login = `${encodeURIComponent(LOGIN)}:${encodeURIComponent(SECRET)}`;
const primary = new Mongo(`mongodb://${login}@${HOST}/?authSource=admin&replicaSet=${NAME}`).getDB("admin");
for (const { name } of primary.runCommand({ listDatabases: 1 }).databases) {
  if (!["admin", "config", "local"].includes(name) && !primary.getSiblingDB(name).dropDatabase().ok) {
    throw new Error(`Cannot drop the database ${name}.`);
  }
}'
echo "progress: loading the databases"
rename=()
[[ $SOURCE == "$DATABASE" ]] || rename=(--nsFrom="$(literal "$SOURCE").*" --nsTo="$(literal "$DATABASE").*")
"${verified[@]}" |
  mongorestore --host="$NAME/$HOST" --username="$LOGIN" --authenticationDatabase=admin --stopOnError --bypassDocumentValidation \
    --numParallelCollections=$jobs --nsExclude='config.*' "${rename[@]}" --archive=/dev/fd/3 3<&0 <<<"$SECRET"
