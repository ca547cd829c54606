package types

import (
	"slices"
	"sync"
)

// Union returns the type with the values of all members. It flattens nested unions and drops repeated members, and
// other arrays if the untyped array is a member.
func Union(members ...Type) Type {
	if len(members) == 1 {
		return members[0]
	}
	flat := make([]Type, 0, len(members))
	seen := map[any]bool{}
	for _, member := range members {
		for _, t := range Members(member) {
			if key := identity(t); !seen[key] {
				seen[key] = true
				flat = append(flat, t)
			}
		}
	}
	switch {
	case seen[Error]:
		return Error
	case seen[Any]:
		return Any
	}
	if seen[Array] {
		flat = slices.DeleteFunc(flat, func(t Type) bool { return t != Array && IsArray(t) })
	}
	return unionOf(flat)
}

func unionOf(distinct []Type) Type {
	switch len(distinct) {
	case 0:
		return Never
	case 1:
		return distinct[0]
	}
	union := &UnionType{Members: distinct}
	for _, member := range distinct {
		union.flags |= FlagsOf(member)
	}
	if len(distinct) > maxScanned {
		union.index = sync.OnceValue(func() map[any]bool {
			index := make(map[any]bool, len(distinct))
			for _, member := range distinct {
				index[identity(member)] = true
			}
			return index
		})
	}
	return union
}

// Has reports whether a type is one of the members.
func (t *UnionType) Has(member Type) bool {
	key := identity(member)
	if t.index != nil {
		return t.index()[key]
	}
	return slices.ContainsFunc(t.Members, func(m Type) bool { return identity(m) == key })
}

// identity returns a map key that is equal for equal primitives, and for other types only if they are the same.
func identity(t Type) any {
	switch t := t.(type) {
	case *StringType:
		return *t
	case *IntType:
		return *t
	case *BoolType:
		return *t
	}
	return t
}

// Members returns the members of a union, none for Never, and any other type as its only member.
func Members(t Type) []Type {
	if union, ok := t.(*UnionType); ok {
		return union.Members
	}
	if t == Never {
		return nil
	}
	return []Type{t}
}

// Nullable returns the union of t and null.
func Nullable(t Type) Type {
	if t == Any || t == Error || t == Null || IsNullable(t) {
		return t
	}
	return unionOf(append(slices.Clip(Members(t)), Null))
}

// IsNullable reports whether t is a union of null and something else.
func IsNullable(t Type) bool {
	union, ok := t.(*UnionType)
	return ok && union.Has(Null)
}

// NonNull returns a nullable type without null, and any other type unchanged.
func NonNull(t Type) Type {
	if !IsNullable(t) {
		return t
	}
	members := Members(t)
	if last := len(members) - 1; members[last] == Null {
		return unionOf(members[:last])
	}
	return unionOf(slices.DeleteFunc(slices.Clone(members), func(t Type) bool { return t == Null }))
}
