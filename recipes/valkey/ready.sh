# shellcheck shell=bash
# A replica is ready while it follows the primary. While that is down, the last verdict remains, so that reads go on.
[[ $HOSTNAME != "$NAME-0" ]] || exec bash -c ': </dev/tcp/127.0.0.1/6379'
export REDISCLI_AUTH=$PASSWORD
info=$(valkey-cli info replication) || exit
[[ $info =~ master_link_status:up ]] && exec touch /tmp/following
[[ -e /tmp/following && $(timeout 3 valkey-cli -h "$NAME-0.$DOMAIN" ping 2>/dev/null) != PONG ]] && exit
rm -f /tmp/following
echo "The replica does not follow $NAME-0: see its log."
exit 1
