shell() { HOME=$PWD mongosh --quiet --tls --tlsCAFile server.crt --tlsAllowInvalidHostnames "$@"; }
serve() {
  mkdir data
  cat server.key server.crt >server.pem
  mongod --fork --logpath log --dbpath data --nounixsocket --bind_ip_all --auth --wiredTigerCacheSizeGB 0.25 --tlsMode requireTLS \
    --tlsCertificateKeyFile server.pem --tlsCAFile server.crt --tlsAllowConnectionsWithoutCertificates
  shell admin --eval 'const pwd = process.env.PASSWORD;
    db.createUser({ user: "root", pwd, roles: ["root"] });
    db.auth("root", pwd);
    for (const user of ["old", "new", "other"]) db.getSiblingDB(user).createUser({ user, pwd, roles: ["readWrite"] });'
}
js() { shell --host "$HOSTNAME" -u "$DB" -p "$PASSWORD" "$DB" --eval "$1; undefined" "${@:2}"; }
seed() {
  js 'db.a.insertOne({ _id: 1, v: "first" }); db.a.createIndex({ v: 1 }, { unique: true }); db.createView("w", "a", []);
    db.getCollection("odd.ü one").insertMany([{ v: "ü" }, {}]); db.visits.createIndex({ at: 1 }, { expireAfterSeconds: 60 })'
}
change() { js 'db.a.insertOne({ _id: 2, v: "second" }); db.b.insertOne({ v: "b" })'; }
show() { js 'for (const c of ["w", "odd.ü one", "b"]) db.getCollection(c).find({ v: /./ }).sort({ _id: 1 }).forEach((d) => print(d.v))'; }
hold() { js 'print("connected")' --shell; }
