-- An operation records the namespace that owns its resource, because it outlives the resource.
-- Replicas of the previous release leave the column empty.

-- +goose Up
ALTER TABLE operations ADD COLUMN IF NOT EXISTS owner text NOT NULL DEFAULT '';
