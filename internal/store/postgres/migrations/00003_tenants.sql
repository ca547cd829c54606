-- Operations are leased by tenant and count the workers that crashed while running them.
-- The index operations_waiting stays for replicas of the previous release.
-- There is no transaction, so that those replicas keep working while the index is
-- built. Every statement can therefore be repeated.

-- +goose NO TRANSACTION
-- +goose Up
ALTER TABLE operations
  ADD COLUMN IF NOT EXISTS tenant text COLLATE "C" NOT NULL DEFAULT '',
  ADD COLUMN IF NOT EXISTS crashes integer NOT NULL DEFAULT 0,
  ADD COLUMN IF NOT EXISTS blame integer NOT NULL DEFAULT 0;
-- No read or write queues behind the next statements, so they may wait longer.
SET lock_timeout = '10s';
-- An interrupted build leaves an invalid index.
DROP INDEX CONCURRENTLY IF EXISTS operations_backlog;
CREATE INDEX CONCURRENTLY operations_backlog ON operations (tenant, grp, created, seq) WHERE ended = 0 AND NOT parked;
RESET lock_timeout;
