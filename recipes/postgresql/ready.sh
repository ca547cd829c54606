# A replica is ready while it follows the primary. While that is down, the last verdict remains, so that reads go on.
export PGUSER=postgres PGDATABASE=postgres PGOPTIONS='-c search_path=pg_catalog'
[[ ! -e $PGDATA/unprivileged ]] || PGUSER=radial_admin
[[ $HOSTNAME != "$NAME-0" ]] || exec pg_isready -h 127.0.0.1
# A receiver that the primary refuses also counts as streaming for a moment.
follows=$(psql -X -A -t -c "SELECT NOT pg_is_wal_replay_paused() AND EXISTS (SELECT FROM pg_stat_wal_receiver
  JOIN pg_stat_activity USING (pid) WHERE status = 'streaming' AND backend_start < now() - interval '1 second')") || exit
[[ $follows == t ]] && exec touch /tmp/following
[[ -e /tmp/following ]] && ! timeout 3 pg_isready -q -h "$NAME-0.$DOMAIN" && exit 0
# A replica pauses for good when the primary has more connections. Resuming stops it, and its next start takes the primary's number.
psql -X -q -o /dev/null -c "SELECT pg_wal_replay_resume() WHERE pg_is_wal_replay_paused()
  AND current_setting('max_connections')::int < $(LC_ALL=C pg_controldata | sed -n 's/^max_connections setting: *//p')"
rm -f /tmp/following
echo "The replica does not follow $NAME-0. If its log shows that it cannot, delete its claim and its pod to rebuild it."
exit 1
