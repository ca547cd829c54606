// Package model groups resources and their types: how they are validated, sealed and stored, and the settings and records that
// they carry. A package belongs here if a write needs it before the commit.
package model
