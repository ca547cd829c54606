# enter.sh ROOT HOSTNAME [SOURCE TARGET ro|rw]... -- COMMAND... runs as the first process of new namespaces. It mounts the
# machine's libraries and the given folders below ROOT, writes its process id on the machine to the descriptor 3, and runs
# the command in ROOT. The machine's own tools are in /opt/machine, outside the PATH.
set -eu
read -r pid _ </proc/self/stat
root=$1
echo "$2" >/proc/sys/kernel/hostname
shift 2
umask 022

bind() {
  mkdir -p "$root${2%/*}"
  if [ -d "$1" ]; then mkdir -p "$root$2"; elif [ ! -e "$root$2" ]; then touch "$root$2"; fi
  mount --no-mtab --bind -o "$3" "$1" "$root$2"
}

for name in bin sbin lib lib64; do ln -s usr/$name "$root/$name"; done
for path in /usr/lib/*-linux-gnu /usr/lib/ld-* /usr/lib64 /usr/share /etc/ld.so.cache /sys; do
  [ ! -e "$path" ] || bind "$path" "$path" ro
done
bind /usr/bin /opt/machine ro
for name in null zero random urandom; do bind /dev/$name /dev/$name rw; done
mount --no-mtab -t proc proc "$root/proc"
ln -s /proc/self/fd "$root/dev/fd"
ln -s fd/0 "$root/dev/stdin"
ln -s fd/1 "$root/dev/stdout"
ln -s fd/2 "$root/dev/stderr"
chmod a+rx "$root" "$root/etc" "$root/dev" "$root/var"
chmod a+r "$root/etc/passwd" "$root/etc/group" "$root/etc/nsswitch.conf"
chmod 1777 "$root/tmp" "$root/var/tmp" "$root/dev/shm"
chmod 666 "$root/dev/termination-log" /proc/self/fd/1

while [ "$1" != -- ]; do
  bind "$1" "$2" "$3"
  shift 3
done
shift
exec chroot "$root" /opt/machine/sh -c 'echo "$0" >&3 && exec "$@" 3>&-' "$pid" "$@"
