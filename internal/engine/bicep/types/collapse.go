package types

import (
	"cmp"
	"math"
	"slices"
	"sync"
)

// Kind returns String, Int, Bool, Array or Object if all values of t other than null are of that type, or else nil.
func Kind(t Type) Type {
	switch t := t.(type) {
	case *StringType:
		return String
	case *IntType:
		return Int
	case *BoolType:
		return Bool
	case *ArrayType, *TupleType:
		return Array
	case *ObjectType, *DiscriminatedType:
		return Object
	case *UnionType:
		members := Members(NonNull(t))
		kind := Kind(members[0])
		if !slices.ContainsFunc(members, func(member Type) bool { return Kind(member) != kind }) {
			return kind
		}
	}
	return nil
}

// Collapse returns the simplest type that has the values of all the given types, or nil if they are of different kinds.
// Adjacent integers become a range, and objects become one object or a discriminated type.
func Collapse(members ...Type) Type {
	t := Union(members...)
	union, ok := t.(*UnionType)
	if !ok {
		return t
	}
	if union.collapsed.Load() == nil {
		collapsed := collapse(union)
		union.collapsed.CompareAndSwap(nil, &collapsed)
	}
	return *union.collapsed.Load()
}

// Merge returns the collapsed type if there is one, and otherwise the union.
func Merge(members ...Type) Type {
	union := Union(members...)
	return cmp.Or(Collapse(union), union)
}

func collapse(union *UnionType) Type {
	members := Members(NonNull(union))
	if len(members) == 1 {
		return union
	}
	var t Type
	switch Kind(union) {
	case String:
		t = collapseStrings(members)
	case Int:
		t = unionOf(joinRanges(members, func(r Range, flags Flags) Type {
			if r.low() == r.high() {
				return &IntType{Literal: true, Value: r.low(), Flags: flags}
			}
			return &IntType{Range: r, Flags: flags}
		}))
	case Bool:
		t = &BoolType{Flags: FlagsOf(union)}
	case Array:
		t = collapseArrays(members)
	case Object:
		t = collapseObjects(members, FlagsOf(union))
	}
	if t != nil && IsNullable(union) {
		return Nullable(t)
	}
	return t
}

func (r Range) low() int64 {
	if r.HasMin {
		return r.Min
	}
	return math.MinInt64
}

func (r Range) high() int64 {
	if r.HasMax {
		return r.Max
	}
	return math.MaxInt64
}

func (r Range) contains(inner Range) bool { return r.low() <= inner.low() && inner.high() <= r.high() }

// joinRanges builds one type for each run of members whose bounds overlap or touch.
func joinRanges(members []Type, build func(Range, Flags) Type) []Type {
	members = slices.Clone(members)
	slices.SortFunc(members, func(a, b Type) int { return cmp.Compare(Bounds(a).low(), Bounds(b).low()) })
	var joined []Type
	for len(members) > 0 {
		run, flags := Bounds(members[0]), Flags(0)
		for first := true; len(members) > 0; members, first = members[1:], false {
			next := Bounds(members[0])
			if !first && next.low() > run.high() && next.low()-1 != run.high() {
				break
			}
			if next.high() > run.high() {
				run.Max, run.HasMax = next.Max, next.HasMax
			}
			flags |= FlagsOf(members[0])
		}
		joined = append(joined, build(run, flags))
	}
	return joined
}

func collapseStrings(members []Type) Type {
	ranges := joinRanges(slices.DeleteFunc(slices.Clone(members), IsLiteral), func(r Range, flags Flags) Type {
		return &StringType{Length: r, Flags: flags}
	})
	literals := slices.DeleteFunc(slices.Clone(members), func(t Type) bool {
		return !IsLiteral(t) || slices.ContainsFunc(ranges, func(r Type) bool { return Bounds(r).contains(Bounds(t)) })
	})
	return unionOf(append(literals, ranges...))
}

// collapseArrays joins the arrays that have the same items, and drops the tuples that one of the arrays includes.
func collapseArrays(members []Type) Type {
	var tuples, items, arrays []Type
	byItem := map[any][]Type{}
	for _, member := range members {
		if _, ok := member.(*TupleType); ok {
			tuples = append(tuples, member)
			continue
		}
		key := identity(Item(member))
		if byItem[key] == nil {
			items = append(items, Item(member))
		}
		byItem[key] = append(byItem[key], member)
	}
	for _, item := range items {
		arrays = append(arrays, joinRanges(byItem[identity(item)], func(r Range, flags Flags) Type {
			return &ArrayType{Item: item, Length: r, Flags: flags}
		})...)
	}
	tuples = slices.DeleteFunc(tuples, func(tuple Type) bool {
		return slices.ContainsFunc(arrays, func(array Type) bool {
			return Bounds(array).contains(Bounds(tuple)) && Assignable(Item(tuple), Item(array))
		})
	})
	return unionOf(append(tuples, arrays...))
}

// Objects returns an object type itself, the variants of a discriminated type, and nil for other types.
func Objects(t Type) []*ObjectType {
	var objects []*ObjectType
	switch t := t.(type) {
	case *ObjectType:
		objects = append(objects, t)
	case *DiscriminatedType:
		for _, variant := range t.Variants {
			objects = append(objects, Objects(variant.Type.Resolve())...)
		}
	}
	return objects
}

// Tag returns the value of a property that can be a discriminator, which means that it is a required string literal.
func (t *ObjectType) Tag(key string) (string, bool) {
	if p := t.Property(key); p != nil && p.Flags&Required != 0 {
		return StringValue(p.Type.Resolve())
	}
	return "", false
}

func collapseObjects(members []Type, flags Flags) Type {
	var objects []*ObjectType
	for _, member := range members {
		if ScopeOf(member) != 0 {
			return nil
		}
		objects = append(objects, Objects(member)...)
	}
	if len(objects) == 0 {
		return nil
	}
	keys := objects[0].Names(0)
	slices.Sort(keys)
	for _, key := range append([]string{"type", "kind"}, keys...) {
		if variants := variantsBy(key, objects); variants != nil {
			return &DiscriminatedType{Key: key, Variants: variants, Flags: flags}
		}
	}
	return mergeObjects(objects, flags)
}

// variantsBy returns nil unless every object has a different tag under key.
func variantsBy(key string, objects []*ObjectType) []Variant {
	var variants []Variant
	seen := map[string]bool{}
	for _, object := range objects {
		tag, ok := object.Tag(key)
		if !ok || seen[tag] {
			return nil
		}
		seen[tag] = true
		variants = append(variants, Variant{tag, object})
	}
	return variants
}

// mergeObjects returns an object with the properties of all. Their types are merged on first use, since they may recur.
func mergeObjects(objects []*ObjectType, flags Flags) Type {
	merged := &ObjectType{Flags: flags}
	count, common := map[string]int{}, map[string]PropertyFlags{}
	for _, object := range objects {
		for _, p := range object.Properties {
			if count[p.Name]++; count[p.Name] == 1 {
				common[p.Name] = p.Flags
				merged.Properties = append(merged.Properties, Property{Name: p.Name, Type: mergeProperty(objects, p.Name)})
			}
			common[p.Name] &= p.Flags
		}
		if object.Additional != nil {
			merged.Additional = Any
		}
	}
	if !slices.ContainsFunc(objects, (*ObjectType).IsOpen) {
		merged.AdditionalFlags = Fallback
	}
	for i, p := range merged.Properties {
		if count[p.Name] == len(objects) {
			merged.Properties[i].Flags = common[p.Name]
		}
	}
	return merged
}

func mergeProperty(objects []*ObjectType, name string) Ref {
	return RefFunc(sync.OnceValue(func() Type {
		var members []Type
		for _, object := range objects {
			if p := object.Property(name); p != nil {
				members = append(members, p.Type.Resolve())
			} else if object.Additional != nil {
				members = append(members, object.Additional.Resolve())
			}
		}
		// Collapsing objects looks at their properties, which would not end for recursive ones.
		if union := Union(members...); Kind(union) == Object {
			return union
		}
		return Merge(members...)
	}))
}
