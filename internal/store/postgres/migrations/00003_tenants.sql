-- Operations are leased by tenant, and remember the workers that died with them.
-- The index operations_waiting stays for replicas of the previous release.

-- +goose Up
ALTER TABLE operations
  ADD COLUMN tenant text COLLATE "C" NOT NULL DEFAULT '',
  ADD COLUMN crashes integer NOT NULL DEFAULT 0,
  ADD COLUMN blame integer NOT NULL DEFAULT 0;
CREATE INDEX operations_backlog ON operations (tenant, grp, created, seq) WHERE ended = 0 AND NOT parked;
