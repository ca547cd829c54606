package secrecy

import "strings"

// Marks are the paths that an operator has declared to be secret or public. A path has names separated by dots, which match in any
// case, and * matches any one name. The items of a list have the path of that list. The longest path that matches a value decides,
// and a secret one before a public one.
type Marks struct {
	Secret []string `json:"secretParameters"`
	Public []string `json:"publicParameters"`

	// secret and public say which mark applies to the value to which [Marks.Below] has led, if any does.
	secret, public bool
}

// Below returns the marks for a field of the value to which m applies.
func (m Marks) Below(name string) Marks {
	var secret, public bool
	m.Secret, secret = pathsBelow(m.Secret, name)
	m.Public, public = pathsBelow(m.Public, name)
	if secret || public {
		m.secret, m.public = secret, !secret
	}
	return m
}

// pathsBelow returns the remainders of the paths that lead through a name, which may itself have dots, and whether one ends there.
func pathsBelow(paths []string, name string) (rest []string, ends bool) {
	for _, path := range paths {
		for _, first := range []string{"*", name} {
			if len(path) < len(first) || !strings.EqualFold(path[:len(first)], first) {
				continue
			}
			if remainder, ok := strings.CutPrefix(path[len(first):], "."); ok {
				rest = append(rest, remainder)
			}
			ends = ends || len(path) == len(first)
			if first == name { // The name may be *.
				break
			}
		}
	}
	return rest, ends
}

// Decides reports whether a mark applies to the value, so that nothing about it has to be guessed.
func (m Marks) Decides() bool { return m.secret || m.public }

// Tree returns the parts of a value that are marked as secrets.
func (m Marks) Tree(v any) Tree {
	if !m.secret && len(m.Secret) == 0 || v == nil {
		return Tree{}
	}
	if !m.secret || len(m.Public) > 0 {
		switch v := v.(type) {
		case map[string]any:
			return OfFields(v, func(name string, field any) Tree { return m.Below(name).Tree(field) })
		case []any:
			return OfItems(v, func(_ string, item any) Tree { return m.Tree(item) })
		}
	}
	if m.secret {
		return Tree{Level: Secret}
	}
	return Tree{}
}

// Leads reports whether a path names a parameter or a part of it.
func Leads(path, parameter string) bool {
	rest, ends := pathsBelow([]string{path}, parameter)
	return ends || len(rest) > 0
}
