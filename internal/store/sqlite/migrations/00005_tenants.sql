-- Operations are leased by tenant and count the workers that crashed while running them.

-- +goose Up
ALTER TABLE operations ADD COLUMN tenant TEXT NOT NULL DEFAULT '';
ALTER TABLE operations ADD COLUMN crashes INTEGER NOT NULL DEFAULT 0;
ALTER TABLE operations ADD COLUMN blame INTEGER NOT NULL DEFAULT 0;
DROP INDEX operations_waiting;
CREATE INDEX operations_waiting ON operations (tenant, grp, created) WHERE ended = 0 AND parked = 0;
