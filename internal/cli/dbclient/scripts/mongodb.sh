[[ -z $ca ]] || URI+="&tlsCAFile=$ca"
export URI DATABASE

# run runs JavaScript in which own is the database. The shell may write an error to its standard output.
run() {
  printf '%s\n' 'const own = new Mongo(process.env.URI).getDB(process.env.DATABASE), admin = own.getSiblingDB("admin");
const collections = own.getCollectionInfos().filter((c) => !c.name.startsWith("system.") || c.name === "system.js");' "$1" >"$HOME/step.js"
  mongosh --quiet --nodb --eval 'disableTelemetry(); undefined' --file "$HOME/step.js" >"$HOME/out" </dev/null ||
    fail "$(sed -E 's|://[^@ ]*@|://|g' "$HOME/out")"
  cat "$HOME/out"
}

# Connection data without a URL does not say in which database the user is defined.
if [[ $USERNAME && ${URI,,} != *[?\&]authsource=* ]]; then
  URI+='&authSource=admin'
  (run '') &>/dev/null || URI=${URI%admin}$DATABASE
fi
printf "uri: '%s'\n" "${URI//\'/\'\'}" >"$HOME/tools.yaml"

# The routers of one cluster and the members of one set are different processes, but have the same collections.
identify() {
  run '
const hello = admin.runCommand({ isMaster: 1 });
const server = JSON.stringify([hello.topologyVersion ? hello.topologyVersion.processId : hello.me, own.getName()]);
if (hello.topologyVersion || hello.me) print(`is ${server}\nreads ${server}`);
for (const { info } of collections.filter((c) => c.info && c.info.uuid)) {
  print(`is ${info.uuid}`);
  if (hello.secondary || hello.msg === "isdbgrid" || !hello.topologyVersion) print(`reads ${info.uuid}`);
}
const known = ["admin", "config", "local", own.getName()];
const { databases } = admin.runCommand({ listDatabases: 1, nameOnly: true, authorizedDatabases: true });
const others = databases.map((d) => d.name).filter((name) => !known.includes(name));
if (others.length) print(`note These other databases of the server are not copied: ${others.join(", ")}.`);'
}

objects() { run 'for (const c of collections) print(`object ${c.name}`);'; }

# Some hosted servers do not show their sessions.
sessions() {
  run '
try {
  for (const s of admin.aggregate([{ $currentOp: { allUsers: false, idleConnections: true, localOps: true } }]).toArray()) {
    const driver = s.clientMetadata ? s.clientMetadata.driver.name : "";
    if (s.client && s.appName !== "radial" && !driver.startsWith("NetworkInterface")) print(`session from ${s.client}`);
  }
} catch (error) {
  print("note The server does not show its sessions, so make sure that nothing writes to it.");
}'
}

# Documents that expire cannot be compared.
count() {
  run '
for (const { name, type, options } of collections) {
  const indexes = type === "view" ? [] : own.getCollection(name).getIndexes();
  const expires = [options, ...indexes].some((o) => o.expireAfterSeconds !== undefined);
  if (type === "view" || expires) print(`object ${name}`);
  else print(`table ${Number(own.getCollection(name).countDocuments({}))} ${name}`);
  for (const index of indexes) print(`object index ${index.name} of ${name}`);
}'
}

archive() { mongodump --config="$HOME/tools.yaml" --db="$DATABASE" --archive; }

# The first line of a dump is the name of its database.
dump() {
  printf '%s\n' "$DATABASE"
  archive
}

# rights defines may, which tells whether the user has an action on a collection. It returns undefined if the server does not say.
rights='
const { authenticatedUsers, authenticatedUserPrivileges } = admin.runCommand({ connectionStatus: 1, showPrivileges: true }).authInfo;
const covers = ({ anyResource, db, collection, system_buckets: buckets }, name) => {
  if (anyResource) return true;
  if (db && db !== own.getName()) return false;
  if (buckets !== undefined) return buckets ? name === `system.buckets.${buckets}` : name.startsWith("system.buckets.");
  return collection === name || (collection === "" && !name.startsWith("system."));
};
const may = (action, name) => {
  if (!authenticatedUsers.length) return true;
  if (!authenticatedUserPrivileges?.length) return undefined;
  return authenticatedUserPrivileges.some((p) => covers(p.resource, name) && p.actions.some((a) => [action, "anyAction"].includes(a)));
};
const demandBuckets = (action, name) => {
  if (may(action, `system.buckets.${name}`) !== false) return;
  throw new Error(`The time series ${name} needs the action ${action} on the resource system_buckets: ` +
    "let an administrator grant it to this user. Nothing was changed.");
};'

# A schema has one line for each collection, with the metadata that mongodump writes.
schema() {
  run "$rights"'
for (const c of collections.filter((c) => c.type === "timeseries")) demandBuckets("find", c.name);
for (const { name, type, options } of collections.filter((c) => c.name !== "system.js")) {
  const indexes = type === "view" ? [] : own.getCollection(name).getIndexes();
  print(EJSON.stringify({ collectionName: name, type, options, indexes }));
}'
}

# with_schema runs JavaScript in which wanted has the lines of the file $schema.
with_schema() (
  SCHEMA=$schema run 'const lines = fs.readFileSync(process.env.SCHEMA, "utf8").split("\n").filter((line) => line.startsWith("{"));
const wanted = lines.map((line) => ({ line, ...JSON.parse(line) }));'"$1"
)

# A document may be older than the rules of its collection, which only some roles may bypass.
load() {
  local source bypass options=()
  IFS= read -r source
  bypass=$(run "$rights"'if (may("bypassDocumentValidation", "")) print("may bypass");')
  [[ $bypass != *'may bypass'* ]] || options=(--bypassDocumentValidation)
  mongorestore --config="$HOME/tools.yaml" --stopOnError "${options[@]}" --archive \
    --nsInclude="${source//\*/\\*}.*" --nsFrom="${source//\*/\\*}.*" --nsTo="${DATABASE//\*/\\*}.*"
}

differences() {
  with_schema "$rights"'
for (const c of wanted.filter((c) => c.options?.timeseries)) demandBuckets("insert", c.collectionName);
const names = wanted.filter((c) => c.options?.validator).map((c) => c.collectionName).join(", ");
if (names && !may("bypassDocumentValidation", "")) {
  print(`note: The user of the target may not bypass validation, so an invalid document in these collections stops the load: ${names}.`);
}' >&2
}

trial_answers() { grep -q 'Waiting for connections' "$trial/server.log"; }

start_trial() {
  mkdir "$trial/data" "$trial/dump" || return
  DUMP=$trial/dump with_schema '
for (const { line, collectionName, options } of wanted) {
  const name = encodeURIComponent(collectionName);
  fs.writeFileSync(`${process.env.DUMP}/${name}.metadata.json`, line);
  if (!options?.viewOn) fs.writeFileSync(`${process.env.DUMP}/${options?.timeseries ? "system.buckets." : ""}${name}.bson`, "");
}' || return
  serve mongod --dbpath "$trial/data" --bind_ip "$trial/mongod.sock" --nounixsocket --wiredTigerCacheSizeGB 0.25 \
    --setParameter ttlMonitorEnabled=false --setParameter diagnosticDataCollectionEnabled=false
}

# mongorestore turns an address into lower case, so the socket's path is relative.
load_trial() (
  cd "$trial" && mongorestore --uri=mongodb://.%2Fmongod.sock --stopOnError --db="$DATABASE" --dir=dump 2>&1 |
    sed -nE 's/^[^\t]*\t(Failed|error)/\1/p'
)

doubt() {
  local version
  version=$(run 'print(admin.runCommand({ buildInfo: 1 }).versionArray.slice(0, 2).join("."));')
  if [[ $(mongod --version) != "db version v$version."* ]]; then
    echo "the client's image does not have the target's version $version ($(tail -n 1 "$trial/log"))"
  elif grep -qiE 'replica ?set|standalone|enterprise|^error' "$trial/log"; then
    echo "the target may have what the throwaway server lacks ($(tail -n 1 "$trial/log"))"
  fi
}

# An archive begins with four bytes and a header. A document for each collection follows, up to the length -1.
check() {
  local source
  IFS= read -r source
  head -c $((64 << 20)) >"$HOME/start"
  cat >/dev/null
  SOURCE=$source run '
const start = fs.readFileSync(`${process.env.HOME}/start`);
const field = (at, name) => {
  const value = start.indexOf(`\x02${name}\0`, at) + name.length + 6;
  return start.toString("utf8", value, start.indexOf(0, value));
};
for (let at = 4 + start.readInt32LE(4); start.readInt32LE(at) > 0; at += start.readInt32LE(at)) {
  const name = field(at, "collection"), metadata = field(at, "metadata");
  if (field(at, "db") !== process.env.SOURCE || name.startsWith("system.") || !metadata) continue;
  print(JSON.parse(metadata).collectionName ? metadata : `{"collectionName":${JSON.stringify(name)},${metadata.slice(1)}`);
}' >"$schema"
}

wipe() { run 'for (const c of collections) own.runCommand({ drop: c.name });'; }

backup() {
  printf %s "$DATABASE" >DATABASE
  archive | gzip -1 >database.archive.gz
}

unpack() {
  printf '%s\n' "$(<DATABASE)"
  gzip -dc database*.archive.gz
}

restore() {
  [[ -s DATABASE ]] || fail "The backup names no database of MongoDB. Nothing was changed."
  replace_with unpack
  [[ ! -e databases.archive.gz ]] || echo "note: Only the database $(<DATABASE) was restored, without the writes during its backup."
}
