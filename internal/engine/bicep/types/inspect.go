package types

import "unicode/utf16"

// StringValue returns the value of a string literal type.
func StringValue(t Type) (string, bool) {
	if s, ok := t.(*StringType); ok && s.Literal {
		return s.Value, true
	}
	return "", false
}

// IntValue returns the value of an integer literal type.
func IntValue(t Type) (int64, bool) {
	if i, ok := t.(*IntType); ok && i.Literal {
		return i.Value, true
	}
	return 0, false
}

// BoolValue returns the value of a boolean literal type.
func BoolValue(t Type) (value, ok bool) {
	if b, ok := t.(*BoolType); ok && b.Literal {
		return b.Value, true
	}
	return false, false
}

// IsArray reports whether t is an array or a tuple.
func IsArray(t Type) bool {
	switch t.(type) {
	case *ArrayType, *TupleType:
		return true
	}
	return false
}

// IsObject reports whether t is an object or a discriminated union of objects.
func IsObject(t Type) bool {
	switch t.(type) {
	case *ObjectType, *DiscriminatedType:
		return true
	}
	return false
}

// Item returns the type of the items of an array or a tuple, and nil for other types.
func Item(t Type) Type {
	switch t := t.(type) {
	case *ArrayType:
		return t.Item.Resolve()
	case *TupleType:
		if item := t.item.Load(); item != nil {
			return *item
		}
		items := make([]Type, len(t.Items))
		for i, item := range t.Items {
			items[i] = item.Resolve()
		}
		item := Union(items...)
		t.item.Store(&item)
		return item
	}
	return nil
}

// Body returns the body of a resource or a module, and any other type unchanged.
func Body(t Type) Type {
	switch t := t.(type) {
	case *ResourceType:
		return t.Body.Resolve()
	case *ModuleType:
		return t.Body
	}
	return t
}

// Bounds returns the range of an integer, or of the length of a string or an array.
func Bounds(t Type) Range {
	switch t := t.(type) {
	case *IntType:
		if t.Literal {
			return Between(t.Value, t.Value)
		}
		return t.Range
	case *StringType:
		if !t.Literal {
			return t.Length
		}
		var length int64
		for _, r := range t.Value {
			length += int64(utf16.RuneLen(r))
		}
		return Between(length, length)
	case *ArrayType:
		return t.Length
	case *TupleType:
		return Between(int64(len(t.Items)), int64(len(t.Items)))
	}
	return Range{}
}

// ScopeOf returns the kinds of scope that a value of type t refers to, or 0.
func ScopeOf(t Type) ScopeKinds {
	switch t := t.(type) {
	case *ScopeType:
		return t.ScopeKinds
	case *ObjectType:
		return t.Scope
	case *ResourceType:
		return ScopeResource
	case *ModuleType:
		return ScopeModule
	}
	return 0
}

// FlagsOf returns the flags of a type. A union has the flags of all its members.
func FlagsOf(t Type) Flags {
	switch t := t.(type) {
	case *StringType:
		return t.Flags
	case *IntType:
		return t.Flags
	case *BoolType:
		return t.Flags
	case *ArrayType:
		return t.Flags
	case *TupleType:
		return t.Flags
	case *ObjectType:
		return t.Flags
	case *DiscriminatedType:
		return t.Flags
	case *UnionType:
		return t.flags
	}
	return 0
}

// maxVisits bounds a walk over a type, which may be recursive or share parts exponentially often.
const maxVisits = 10_000

// IsLiteral reports whether t has exactly one value. A type of more than 10,000 parts is not taken as literal.
func IsLiteral(t Type) bool {
	budget := maxVisits
	return isLiteral(t, &budget)
}

// LiteralParts returns the number of parts of t that IsLiteral visits.
func LiteralParts(t Type) int {
	budget := maxVisits
	isLiteral(t, &budget)
	return maxVisits - budget
}

func isLiteral(t Type, budget *int) bool {
	if *budget--; *budget < 0 {
		return false
	}
	switch t := t.(type) {
	case *StringType:
		return t.Literal
	case *IntType:
		return t.Literal
	case *BoolType:
		return t.Literal
	case *TupleType:
		for _, item := range t.Items {
			if !isLiteral(item.Resolve(), budget) {
				return false
			}
		}
		return true
	case *ObjectType:
		if t.IsOpen() {
			return false
		}
		for _, p := range t.Properties {
			if p.Flags&Required == 0 || !isLiteral(p.Type.Resolve(), budget) {
				return false
			}
		}
		return true
	}
	return t == Null
}
