//go:build !integration

package tier

// Integration reports whether the binary was built with the tag integration.
const Integration = false
