-- Requests to registered clusters wait here for their controllers.

-- +goose Up
CREATE TABLE calls (
  seq     bigint GENERATED ALWAYS AS IDENTITY,
  id      text PRIMARY KEY,
  cluster text NOT NULL,
  object  text NOT NULL,
  writes  boolean NOT NULL,
  expires bigint NOT NULL,
  size    bigint NOT NULL,
  lease   text NOT NULL DEFAULT '',
  answer  text NOT NULL DEFAULT '',
  request text NOT NULL
);
CREATE INDEX calls_cluster ON calls (cluster, expires);
