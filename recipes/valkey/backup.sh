# shellcheck shell=bash
# Writes a snapshot of all keys.
REDISCLI_AUTH=$PASSWORD exec valkey-cli -h "$HOST" --rdb dump.rdb
