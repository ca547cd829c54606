# shellcheck shell=bash
# Loads a backup into the throwaway server of VERIFY_SCRIPT, whose files then show how much space the backup requires. The server must stay
# within POD_DISK and MEMORY_REQUEST, which the pod requests, so that no limit ends the restore. The product defines stop_throwaway.
set -o pipefail
mib=$((1 << 20))
memory=$((${MEMORY_REQUEST:-0} * mib))

min() { echo $(($1 < $2 ? $1 : $2)); }
max() { echo $(($1 > $2 ? $1 : $2)); }

# largest prints the size of the largest of the given folders, or 0. Their files may vanish meanwhile.
largest() { { du -sk "$@" 2>/dev/null || true; } | awk '$1 > most { most = $1 } END { printf "%.0f\n", most * 1024 }'; }

# used_memory counts shared memory once, and leaves out the page cache, which the kernel reclaims.
used_memory() {
  { cat /proc/[0-9]*/status 2>/dev/null || true; } |
    awk '/^RssAnon:/ { own += $2 } /^RssShmem:/ && $2 > shared { shared = $2 } END { printf "%.0f\n", (own + shared) * 1024 }'
}

# spare_disk prints how much more the pod may write. It keeps a reserve, because a node evicts pods before its disk is full.
spare_disk() {
  min $((POD_DISK - $(largest ..) - 256 * mib)) \
    "$(df -Pk .. | awk 'NR == 2 { reserve = $2 / 8 < 2 ^ 23 ? $2 / 8 : 2 ^ 23; printf "%.0f\n", ($4 - reserve) * 1024 }')"
}

# load_throwaway reports whether the script $2 has succeeded in a server that requires the memory $1, and has the remaining arguments as
# its settings. The server gets no credentials. Its files remain in ../server until the check ends, also after a partial load.
load_throwaway() {
  ((memory >= $1 && $(spare_disk) > 256 * mib)) || return
  echo "progress: loading a throwaway server"
  trap 'rm -rf ../server' EXIT

  {
    env -u PASSWORD -u INTERNAL_KEY -u MEMORY_REQUEST -u BEFORE_OVERWRITE LOAD_ONLY=true \
      bash -c "$VERIFY_SCRIPT" verify "${@:2}" &>../throwaway.log
    echo $?
  } | {
    # The status of read is above 128 after its timeout.
    until read -r -t 0.5 status || (($? <= 128)); do
      (($(spare_disk) > 0 && $(used_memory) < memory * 7 / 8)) || stop_throwaway &>/dev/null
    done
    [[ $status == 0 ]]
  }
}
