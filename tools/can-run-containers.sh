#!/bin/sh
# can-run-containers.sh succeeds if this machine allows what BuildKit and the real node need, and otherwise says why not.
refuse() { echo "$1"; exit 1; }

[ "${CONTAINERS:-}" != 0 ] || refuse "CONTAINERS is 0"
[ "$(uname)" = Linux ] && [ "$(id -u)" = 0 ] || refuse "containers need root on Linux"
unshare --mount --net --pid --fork --mount-proc true 2>/dev/null || refuse "this machine does not allow new namespaces"
[ -w /proc/sys/net/ipv4/ip_forward ] || refuse "the kernel's settings are read-only"
[ -w /sys/fs/cgroup/memory/cgroup.procs ] || [ -w /sys/fs/cgroup/cgroup.procs ] || refuse "the control groups are read-only"
