# Starts the gateway, which stores each bucket as a folder, and creates the resource's bucket.
set -eu
mkdir -p buckets
export ROOT_ACCESS_KEY="$USERNAME" ROOT_SECRET_KEY="$PASSWORD"
{
  export ADMIN_ACCESS_KEY="$USERNAME" ADMIN_SECRET_KEY="$PASSWORD" ADMIN_ENDPOINT_URL=http://127.0.0.1:7070
  until [ -d "buckets/$BUCKET" ] || versitygw admin create-bucket --owner "$USERNAME" --bucket "$BUCKET"; do sleep 1; done
  touch /tmp/started
} &
exec versitygw --port :7070 --quiet posix "$PWD/buckets"
