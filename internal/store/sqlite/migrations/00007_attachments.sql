-- Attachments are large sealed values of a resource, such as its Terraform state.

-- +goose Up
CREATE TABLE attachments (
  resource_key TEXT NOT NULL REFERENCES resources (key) ON DELETE CASCADE,
  name         TEXT NOT NULL,
  keyset       INTEGER NOT NULL REFERENCES open_versions (version),
  sealed       TEXT NOT NULL,
  PRIMARY KEY (resource_key, name)
);
CREATE INDEX attachments_keyset ON attachments (keyset);
