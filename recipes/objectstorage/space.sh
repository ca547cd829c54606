# shellcheck shell=sh
# The objects of a backup may replace all that the volume has, or nothing.
check() {
  size=$(rclone size --config "" --json . | sed -n 's/.*"bytes": *\([0-9]*\).*/\1/p')
  require_space $((${size:?} - VOLUME_USED)) "$size"
}
