package types

import (
	"strconv"
	"strings"
)

// The name of a large or recursive type is cut at these bounds.
const (
	maxNameDepth  = 4
	maxNameLength = 200
)

func format(t Type) string {
	var f formatter
	f.write(t, 0)
	return f.String()
}

// formatter writes the name of a type in Bicep's syntax.
type formatter struct{ strings.Builder }

func (f *formatter) write(ref Ref, depth int) {
	if depth > maxNameDepth {
		f.WriteString("...")
		return
	}
	switch t := ref.Resolve().(type) {
	case *ArrayType:
		item := t.Item.Resolve()
		if item == Any {
			f.WriteString("array")
		} else if _, ok := item.(*UnionType); ok {
			f.list("(", "", ")[]", 1, func(int) { f.write(item, depth+1) })
		} else {
			f.write(item, depth+1)
			f.WriteString("[]")
		}
	case *TupleType:
		f.list("[", ", ", "]", len(t.Items), func(i int) { f.write(t.Items[i], depth+1) })
	case *UnionType:
		f.list("", " | ", "", len(t.Members), func(i int) { f.write(t.Members[i], depth) })
	case *LambdaType:
		f.list("(", ", ", ") => ", len(t.Params), func(i int) { f.write(t.Params[i], depth+1) })
		f.write(t.Result, depth+1)
	case *DiscriminatedType:
		if f.WriteString(t.Name); t.Name == "" {
			f.list("", " | ", "", len(t.Variants), func(i int) { f.write(t.Variants[i].Type, depth+1) })
		}
	case *ObjectType:
		if f.WriteString(t.Name); t.Name == "" {
			f.list("{", ", ", "}", len(t.Properties), func(i int) {
				f.WriteString(t.Properties[i].Name + ": ")
				f.write(t.Properties[i].Type, depth+1)
			})
		}
	default:
		f.WriteString(t.String())
	}
}

func (f *formatter) list(open, separator, end string, count int, item func(int)) {
	f.WriteString(open)
	for i := range count {
		if i > 0 {
			f.WriteString(separator)
		}
		if f.Len() > maxNameLength {
			f.WriteString("...")
			break
		}
		item(i)
	}
	f.WriteString(end)
}

func (t *Basic) String() string             { return t.name }
func (t *ArrayType) String() string         { return format(t) }
func (t *TupleType) String() string         { return format(t) }
func (t *ObjectType) String() string        { return format(t) }
func (t *DiscriminatedType) String() string { return format(t) }
func (t *UnionType) String() string         { return format(t) }
func (t *LambdaType) String() string        { return format(t) }
func (t *ScopeType) String() string         { return t.ScopeKinds.String() }
func (t *ModuleType) String() string        { return "module" }

func (t *StringType) String() string {
	if !t.Literal || t.Flags&Secure != 0 || len(t.Value) > maxNameLength {
		return "string"
	}
	quoted := strconv.Quote(t.Value)
	return "'" + quoted[1:len(quoted)-1] + "'"
}

func (t *IntType) String() string {
	if t.Literal {
		return strconv.FormatInt(t.Value, 10)
	}
	return "int"
}

func (t *BoolType) String() string {
	if t.Literal {
		return strconv.FormatBool(t.Value)
	}
	return "bool"
}

func (t *ResourceType) String() string {
	if t.Version == "" {
		return t.Name
	}
	return t.Name + "@" + t.Version
}

func (s ScopeKinds) String() string {
	var names []string
	for i, name := range [...]string{"resource", "module", "tenant", "managementGroup", "subscription", "resourceGroup", "local"} {
		if s&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, " | ")
}
