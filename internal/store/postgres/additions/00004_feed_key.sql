-- Under logical replication, PostgreSQL refuses to update a table without a primary key. This one has a single row.

-- +goose Up
ALTER TABLE feed ADD PRIMARY KEY (pruned);
