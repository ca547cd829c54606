package types

// SecretFinder finds secure parts in types. It remembers its answers, so that large types that are asked about often
// are searched once. The zero value is ready to use.
type SecretFinder struct {
	known map[Type]bool
}

// Contains reports whether t is secure or has a secure part. It does not look into resources and modules.
func (f *SecretFinder) Contains(t Type) bool {
	switch t.(type) {
	case nil, *Basic, *StringType, *IntType, *BoolType:
		return FlagsOf(t)&Secure != 0
	}
	if f.known == nil {
		f.known = map[Type]bool{}
	}
	seen := map[Type]bool{}
	for pending := []Ref{t}; len(pending) > 0; pending = pending[1:] {
		part := pending[0].Resolve()
		secret, known := f.known[part]
		if secret || FlagsOf(part)&Secure != 0 {
			f.known[t] = true
			return true
		}
		if !known && !seen[part] {
			seen[part] = true
			pending = appendParts(pending, part)
		}
	}
	for part := range seen {
		f.known[part] = false
	}
	return false
}

func appendParts(parts []Ref, t Type) []Ref {
	switch t := t.(type) {
	case *ArrayType:
		parts = append(parts, t.Item)
	case *TupleType:
		parts = append(parts, t.Items...)
	case *UnionType:
		for _, member := range t.Members {
			parts = append(parts, member)
		}
	case *DiscriminatedType:
		for _, variant := range t.Variants {
			parts = append(parts, variant.Type)
		}
	case *ObjectType:
		for _, property := range t.Properties {
			parts = append(parts, property.Type)
		}
		if t.Additional != nil {
			parts = append(parts, t.Additional)
		}
	}
	return parts
}
