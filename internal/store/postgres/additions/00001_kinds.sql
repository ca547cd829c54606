-- An operation records its kind, its plan and the causes of a refresh. A release without these columns leaves the kind empty.

-- +goose Up
ALTER TABLE operations ADD COLUMN kind text NOT NULL DEFAULT '', ADD COLUMN plan text NOT NULL DEFAULT '', ADD COLUMN causes text;
