// Package templates takes public Bicep templates for Azure through the life of a stack, against the stand-in for Azure. It reads them
// from checkouts, which docs/development/comparisons.md names.
package templates
