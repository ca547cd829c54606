-- Attachments are large sealed values of a resource, such as its Terraform state.

-- +goose Up
CREATE TABLE attachments (
  resource_key text COLLATE "C" NOT NULL REFERENCES resources (key) ON DELETE CASCADE,
  name         text COLLATE "C" NOT NULL,
  keyset       bigint NOT NULL REFERENCES open_versions (version),
  sealed       text NOT NULL,
  PRIMARY KEY (resource_key, name)
);
CREATE INDEX attachments_keyset ON attachments (keyset);
