shell_options=()
[[ $TLS != require ]] || shell_options=(--tls --tlsAllowInvalidCertificates --tlsAllowInvalidHostnames)
[[ -z $ca ]] || URI+="&tlsCAFile=$ca"
[[ -z $ca || $TLS == require ]] || shell_options=(--tls --tlsCAFile "$ca")
export URI DATABASE

# run runs JavaScript in which own is the database. The shell may write an error to its standard output.
run() {
  printf '%s\n' 'const own = new Mongo(process.env.URI).getDB(process.env.DATABASE), admin = own.getSiblingDB("admin");
const collections = own.getCollectionInfos().filter((c) => !c.name.startsWith("system.") || c.name === "system.js");' "$1" >"$HOME/step.js"
  mongosh --quiet --nodb "${shell_options[@]}" --eval 'disableTelemetry()' --file "$HOME/step.js" >"$HOME/out" </dev/null ||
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

# A document may be older than the rules of its collection, which only some roles may bypass.
load() {
  local source rights options=()
  IFS= read -r source
  rights=$(run '
const { authenticatedUsers, authenticatedUserPrivileges } = admin.runCommand({ connectionStatus: 1, showPrivileges: true }).authInfo;
const names = ["", own.getName()];
const covers = (p) => names.includes(p.resource.db) && !p.resource.collection && p.actions.includes("bypassDocumentValidation");
if (!authenticatedUsers.length || (authenticatedUserPrivileges || []).some(covers)) print("may bypass");')
  [[ $rights != *'may bypass'* ]] || options=(--bypassDocumentValidation)
  mongorestore --config="$HOME/tools.yaml" --stopOnError "${options[@]}" --archive \
    --nsInclude="${source//\*/\\*}.*" --nsFrom="${source//\*/\\*}.*" --nsTo="${DATABASE//\*/\\*}.*"
}

check() { cat >/dev/null; }

wipe() { run 'for (const c of collections) own.runCommand({ drop: c.name });'; }

backup() {
  printf %s "$DATABASE" >DATABASE
  archive | gzip >database.archive.gz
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
