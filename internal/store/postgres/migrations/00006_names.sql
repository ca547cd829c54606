-- This index finds resources by name, which is the last segment of the key. The key and the
-- type never change, so it prevents no heap-only update. Queries must spell the expression
-- exactly as it is here. The condition holds for every row. It keeps the planner from reading
-- the whole index for other queries, which looks cheap while the table is small.
-- There is no transaction, so that replicas of the previous release keep working while the
-- index is built. Every statement can therefore be repeated.

-- +goose NO TRANSACTION
-- +goose Up
SET lock_timeout = '10s';
-- An interrupted build leaves an invalid index.
DROP INDEX CONCURRENTLY IF EXISTS resources_name;
CREATE INDEX CONCURRENTLY resources_name ON resources (reverse(split_part(reverse(key), '/', 1)), type, key)
  WHERE reverse(split_part(reverse(key), '/', 1)) IS NOT NULL;
RESET lock_timeout;
