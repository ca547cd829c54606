-- An operation records who asked for it and what that changed. A release without this column leaves it null.

-- +goose Up
ALTER TABLE operations ADD COLUMN request TEXT;
