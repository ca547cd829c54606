# The script of each product follows this one. Its function serve runs a server that demands TLS, with the databases old, new and other.
# Each has an ordinary owner of the same name, and the password in $PASSWORD. The other functions act as the owner of the database $DB.
set -eu
certify() {
  /opt/machine/openssl req -config /dev/null -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$HOSTNAME" \
    -keyout "$1.key" -out "$1.crt" -addext "subjectAltName=DNS:$HOSTNAME" -addext basicConstraints=critical,CA:true 2>/dev/null
}
