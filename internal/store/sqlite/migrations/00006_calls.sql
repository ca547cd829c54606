-- Requests to registered clusters wait here for their controllers.

-- +goose Up
CREATE TABLE calls (
  seq     INTEGER PRIMARY KEY,
  id      TEXT NOT NULL UNIQUE,
  cluster TEXT NOT NULL,
  object  TEXT NOT NULL,
  writes  INTEGER NOT NULL,
  expires INTEGER NOT NULL,
  size    INTEGER NOT NULL,
  lease   TEXT NOT NULL DEFAULT '',
  answer  TEXT NOT NULL DEFAULT '',
  request TEXT NOT NULL
);
CREATE INDEX calls_cluster ON calls (cluster, expires);
