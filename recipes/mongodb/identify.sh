# shellcheck shell=bash disable=SC2016 # The variables in quotes are those of JavaScript.
# Says which data the server has; see job.sh. A replica set keeps its id as long as one member keeps its volume.
set -euo pipefail
mongosh --quiet --nodb --eval 'void disableTelemetry();
const { NAME, HOST, INTERNAL_KEY } = process.env;
const admin = new Mongo(`mongodb://__system:${INTERNAL_KEY}@${HOST}/?authSource=local&replicaSet=${NAME}`).getDB("admin");
print(`data ${admin.runCommand({ replSetGetConfig: 1 }).config.settings.replicaSetId.toHexString()}`);
const { databases } = admin.runCommand({ listDatabases: 1, nameOnly: true });
if (databases.every((d) => ["admin", "config", "local"].includes(d.name))) print("empty");'
