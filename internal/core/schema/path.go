package schema

import "strings"

// Items is the wildcard path segment for all items of an array or all values of a map.
const Items = "[*]"

// JoinPath appends a property name to a path, as a.b or, if the name has special characters, as a["b.c"].
// Different names never yield the same path.
func JoinPath(path, name string) string {
	plain := name != ""
	for i := 0; i < len(name) && plain; i++ {
		c := name[i]
		plain = c == '_' || c == '-' || c == '$' || '0' <= c && c <= '9' || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z'
	}
	if !plain {
		return path + `["` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(name) + `"]`
	}
	if path == "" {
		return name
	}
	return path + "." + name
}

// Path joins property names into a path in the format of this package's errors.
func Path(names ...string) string {
	p := ""
	for _, n := range names {
		p = JoinPath(p, n)
	}
	return p
}
