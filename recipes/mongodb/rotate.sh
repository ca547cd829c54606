# Changes the user's password. MongoDB accepts one password, and keeps its sessions open.
set -euo pipefail
cat >/tmp/rotate.js <<'JS'
const { NAME, HOST, INTERNAL_KEY, USERNAME, OLD_PASSWORD, NEW_PASSWORD, ROTATION_STEP } = process.env;
const open = (login, options) => new Mongo(`mongodb://${login}${HOST}/?${options}replicaSet=${NAME}`).getDB("admin");

const applies = ROTATION_STEP === "apply";
if (applies) {
  open(`__system:${INTERNAL_KEY}@`, "authSource=local&").updateUser(USERNAME, { pwd: NEW_PASSWORD }, { w: "majority", wtimeout: 60000 });
}
if (!open("", "").auth(USERNAME, applies ? NEW_PASSWORD : OLD_PASSWORD)) {
  throw new Error("The server refuses the password.");
}
JS
mongosh --quiet --nodb --eval 'void disableTelemetry()' --file /tmp/rotate.js
