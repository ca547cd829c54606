-- An operation records the namespace that owns its resource, because it outlives the resource.

-- +goose Up
ALTER TABLE operations ADD COLUMN owner TEXT NOT NULL DEFAULT '';
