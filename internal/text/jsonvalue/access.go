package jsonvalue

import "strings"

// Lookup returns the value of a key, ignoring case.
func Lookup(m map[string]any, name string) any {
	if v, ok := m[name]; ok {
		return v
	}
	for k, v := range m {
		if strings.EqualFold(k, name) {
			return v
		}
	}
	return nil
}
