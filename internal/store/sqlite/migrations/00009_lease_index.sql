-- Every operation wrote to this index twice, although only the occasional check for expiring
-- leases read it. That check counts the live operations anyway.

-- +goose Up
DROP INDEX operations_leased;
