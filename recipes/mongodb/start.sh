# Starts a member of a MongoDB replica set. The first pod creates the set, and the others add themselves.
set -euo pipefail
mkdir -p mongodb
(umask 077 && printf %s "$INTERNAL_KEY" >/tmp/keyfile)
listens() { timeout 5 bash -c ': <"/dev/tcp/$0/27017"' "$1" 2>/dev/null; }
run() { mongosh --quiet --nodb --eval 'void disableTelemetry()' --file "$1"; }
# The shell also writes its warnings to the standard output.
position() { listens "$1" && [[ $(MEMBER=$1 run /tmp/position.js) =~ position=([01]) ]] && echo "${BASH_REMATCH[1]}"; }

# A server has the configuration of the set on its volume from the moment in which it becomes a member.
cat >/tmp/position.js <<'JS'
const { INTERNAL_KEY, MEMBER } = process.env;
const server = new Mongo(`mongodb://__system:${INTERNAL_KEY}@${MEMBER}/?authSource=local&directConnection=true`);
server.setReadPref("nearest");
print(`position=${server.getDB("local").getCollection("system.replset").findOne() ? 1 : 0}`);
JS

cat >/tmp/join.js <<'JS'
const { NAME, DOMAIN, HOSTNAME, INTERNAL_KEY, USERNAME, PASSWORD, DATABASE, UNPRIVILEGED, NEW_SET } = process.env;
const address = `${HOSTNAME}.${DOMAIN}:27017`;
const open = (host, option) => new Mongo(`mongodb://__system:${INTERNAL_KEY}@${host}/?authSource=local&${option}`).getDB("admin");

const member = open("127.0.0.1", "directConnection=true");
if (NEW_SET && !member.hello().setName) {
  member.runCommand({ replSetInitiate: { _id: NAME, members: [{ _id: 0, host: address }] } });
}
const primary = open(member.hello().setName ? address : process.env.HOST, `replicaSet=${NAME}`);
const { config } = primary.runCommand({ replSetGetConfig: 1 });
if (!config.members.some((m) => m.host === address)) {
  config.members.push({ _id: Number(HOSTNAME.split("-").pop()), host: address });
  config.version++;
  primary.runCommand({ replSetReconfig: config });
}
const applyUser = (user, pwd, roles) => {
  if (primary.getUser(user)) {
    primary.updateUser(user, { pwd });
    primary.grantRolesToUser(user, roles);
  } else {
    primary.createUser({ user, pwd, roles });
  }
};
// The user radial_admin marks data whose own user is no administrator. Only a set without users gets it.
const isNew = !primary.getCollection("system.users").findOne();
if (isNew ? UNPRIVILEGED === "true" : USERNAME !== "radial_admin" && primary.getUser("radial_admin")) {
  applyUser("radial_admin", INTERNAL_KEY, ["root"]);
  if (!primary.getRole("radialOwner")) {
    const privileges = [{ resource: { db: "admin", collection: "" }, actions: ["changeOwnPassword"] }];
    primary.createRole({ role: "radialOwner", privileges, roles: [] });
  }
  // The tools dump and load a time series through its buckets, which dbOwner does not cover.
  const buckets = { resource: { db: DATABASE, system_buckets: "" }, actions: ["find", "insert", "bypassDocumentValidation"] };
  primary.grantPrivilegesToRole("radialOwner", [buckets]);
  applyUser(USERNAME, PASSWORD, ["radialOwner", { role: "dbOwner", db: DATABASE }]);
} else {
  applyUser(USERNAME, PASSWORD, ["root"]);
}
while (!member.hello().isWritablePrimary && !member.hello().secondary) {
  sleep(500);
}
JS

# The cache gets half of the requested memory beyond 1 GiB. The server would apply that rule to its limit, or to the node's memory.
options=()
if ((${MEMORY_REQUEST:-0} > 0)); then
  cache=$((MEMORY_REQUEST < 1536 ? 256 : (MEMORY_REQUEST - 1024) / 2))
  options=(--wiredTigerCacheSizeGB "$(printf %d.%02d $((cache / 1024)) $((cache % 1024 * 100 / 1024)))")
fi

# By default, each index build sorts in 200 MB beside the cache.
if ((${MEMORY_REQUEST:-0} > 0 && MEMORY_REQUEST < 1024)); then
  options+=(--setParameter maxIndexBuildMemoryUsageMegabytes=50)
fi

# A container may start with a limit of 1,024 open files, and MongoDB needs one for each connection, collection and index.
(($(ulimit -Sn) >= 65536)) || ulimit -Sn 65536 2>/dev/null || ulimit -Sn hard

server=$BASHPID
{
  if [[ $HOSTNAME == "$NAME-0" ]]; then
    until own=$(position 127.0.0.1); do sleep 1; done
    if [[ $own == 0 ]]; then # A first pod that lost its volume must not create a second set.
      find_source any && { [[ $source ]] || refuse_init_scripts; } || { kill $server && exit; }
      [[ $source ]] || export NEW_SET=1
    fi
  fi
  until listens 127.0.0.1 && run /tmp/join.js; do sleep 1; done
  touch /tmp/started
} &
exec mongod --dbpath mongodb --bind_ip_all --replSet "$NAME" --keyFile /tmp/keyfile --quiet "${options[@]}"
