# A member is ready while it is the primary or a secondary. One that cannot catch up is neither. This script sends the
# command hello itself, as an OP_MSG of 52 bytes, because each start of mongosh takes a second of processor time.
exec 3<>/dev/tcp/127.0.0.1/27017 || exit
printf '\x34\0\0\0\1\0\0\0\0\0\0\0\xdd\7\0\0\0\0\0\0\0\x1f\0\0\0\x10hello\0\1\0\0\0\2\x24db\0\6\0\0\0admin\0\0' >&3
read -r low high _ < <(head -c 4 <&3 | od -An -tu1) || exit
head -c $((low + 256 * high - 4)) <&3 | tr '\0\1' :1 | grep -aEq '(isWritablePrimary|secondary):1' && exit
echo "The member is neither the primary nor a secondary. If its log shows that it is too stale, delete its claim and its pod."
exit 1
