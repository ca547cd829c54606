# Writes a snapshot of all keys.
REDISCLI_AUTH=$PASSWORD exec redis-cli -h "$HOST" --rdb dump.rdb
