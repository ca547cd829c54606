-- An operation records its kind, its plan and the causes of a refresh. A release without these columns leaves the kind empty.

-- +goose Up
ALTER TABLE operations ADD COLUMN kind TEXT NOT NULL DEFAULT '';
ALTER TABLE operations ADD COLUMN plan TEXT NOT NULL DEFAULT '';
ALTER TABLE operations ADD COLUMN causes TEXT;
