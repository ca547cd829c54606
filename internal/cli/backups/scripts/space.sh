# shellcheck shell=sh
# Checks the space on a server's volume, and then runs the recipe's RESTORE_SCRIPT. The script of a product follows this one, and defines
# the function check, which only reads the server. All sizes are in bytes. VOLUME_FREE and VOLUME_USED describe the volume.

# require_space refuses the restore if it lacks $1, which it certainly needs, and then adds the advice $3. It only warns if it lacks $2,
# which it may need.
require_space() {
  free="the server's volume has $((VOLUME_FREE >> 20)) MiB free"
  if [ "$1" -gt "$VOLUME_FREE" ]; then
    echo "The restore requires at least $((($1 + 1048575) >> 20)) MiB, logs included, but $free. Nothing was changed."
    echo "Raise the parameter storage, or restore into a new resource with -p storage=SIZE.${3:+ $3}"
    echo "If the volume compresses its files or grows automatically, add --skip-space-check."
    touch ../refused
    exit 1
  fi
  [ "$2" -le "$VOLUME_FREE" ] || echo "note: The restore may require up to $((($2 >> 20) + 1)) MiB, and $free."
}

# run_check runs a function, and ends the script only if that refuses the restore. A check that fails must not prevent a restore.
run_check() {
  set +e
  (
    set -eu
    "$1"
  )
  status=$?
  set -e
  [ ! -e ../refused ] || exit 1
  [ $status = 0 ] || echo "note: The space that the restore requires could not be measured."
}

main() {
  run_check check
  [ ! -e ../rows-tried ] || export RESTORE_TRIAL=schema
  exec "$0" -c "$RESTORE_SCRIPT"
}
