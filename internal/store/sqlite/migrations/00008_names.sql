-- This index finds resources by name, which is the last segment of the key. The key and the
-- type never change, so only inserts and deletes write to it. Queries must spell the
-- expression exactly as it is here.

-- +goose Up
CREATE INDEX resources_name ON resources (substr(key, length(rtrim(key, replace(key, '/', ''))) + 1), type, key);
