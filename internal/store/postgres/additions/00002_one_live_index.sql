-- operations_live has the same rows as operations_alive. While statistics show no live operation, both cost the same, and the
-- planner may read all of operations_alive to find the operation of one resource.

-- +goose NO TRANSACTION
-- +goose Up
-- No read or write queues behind the next statement, so it may wait longer.
SET lock_timeout = '10s';
DROP INDEX CONCURRENTLY IF EXISTS operations_alive;
RESET lock_timeout;
