// Package protection groups the recovery of deleted data, the status of backups, and the pause after a store has been restored. A
// package belongs here if it prevents, reports or undoes a loss of data.
package protection
