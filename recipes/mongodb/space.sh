# shellcheck shell=bash disable=SC2016 # The variables in quotes are those of JavaScript.
# The recipe's script loads the backup into a server in this pod anyway, and then calls check_space. Those up to 0.5.0 do not.
check() {
  local archive
  archive=$(wc -c <databases.archive.gz)
  require_space $((archive / 2 - VOLUME_USED)) 0
  [[ $RESTORE_SCRIPT == *check_space* ]] || require_space 0 $((6 * archive))
}

# The oplog gets each document too, until it is full. The sizes of compressed files vary between loads, and the server deletes those of
# dropped databases only after a while.
measure_trial() {
  local sizes
  sizes=$(mongosh --quiet --nodb --eval 'void disableTelemetry();
const { NAME, HOST, INTERNAL_KEY } = process.env;
const trial = new Mongo("mongodb://127.0.0.1:27018/");
const server = new Mongo(`mongodb://__system:${INTERNAL_KEY}@${HOST}/?authSource=local&replicaSet=${NAME}`);
const databases = (of) => of.getDBs().databases.filter((d) => !["admin", "config", "local"].includes(d.name));

trial.getDB("admin").runCommand({ fsync: 1 });
let raw = 1, documents = 0, indexes = 0;
for (const { name } of databases(trial)) {
  const stats = trial.getDB(name).runCommand({ dbStats: 1, freeStorage: 1 });
  raw += Number(stats.dataSize);
  documents += Number(stats.storageSize) - Number(stats.freeStorageSize);
  indexes += Number(stats.indexSize) - Number(stats.indexFreeStorageSize);
}

const oplog = server.getDB("local").runCommand({ collStats: "oplog.rs" });
const share = Math.min(1, (Number(oplog.maxSize) - Number(oplog.size)) / raw);
const log = Math.max(0, documents * share - Number(oplog.freeStorageSize ?? 0));
const present = databases(server).reduce((sum, d) => sum + Number(d.sizeOnDisk), 0);
print(`${Math.floor(0.9 * (documents + indexes + log) - present)} ${Math.ceil(3 * documents + 2 * indexes)}`);')
  [[ $sizes =~ (-?[0-9]+)\ ([0-9]+)$ ]]
  require_space "${BASH_REMATCH[1]}" "${BASH_REMATCH[2]}"
}

check_space() { run_check measure_trial; }
export -f check_space run_check measure_trial require_space
