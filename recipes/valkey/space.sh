# shellcheck shell=sh
# The server receives the snapshot beside its present files, and then writes it again as the base of its append-only file. Keys may have
# expired since the backup, so the snapshot's size is only certain if none has.
check() {
  size=$(wc -c <dump.rdb)
  [ $((2 * size)) -gt "$VOLUME_FREE" ] || return 0

  least=0
  if valkey-check-rdb dump.rdb | grep -qx '\[info\] 0 already expired'; then
    least=$((VOLUME_USED < size ? 2 * size - VOLUME_USED : size))
  fi
  require_space $least $((2 * size))
}
