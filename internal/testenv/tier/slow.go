//go:build slow

package tier

const slow = true
