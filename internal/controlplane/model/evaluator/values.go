package evaluator

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	kubecel "k8s.io/apiserver/pkg/cel"
	"k8s.io/apiserver/pkg/cel/common"

	"github.com/radial-project/radial/internal/core/rule"
)

// hidden replaces a secret that an expression must not read. It holds nothing, so no result can depend on the secret.
type hidden struct{}

// view converts the values of one request for expressions.
type view struct {
	// reveals is true if expressions may read secrets.
	reveals bool
	// hides is true if a secret was hidden, and touched if an expression has asked for one.
	hides, touched bool
	// respelled is a name for which an expression has found a field only in another letter case.
	respelled string
}

// prepare returns a copy of decoded JSON with the numbers that Kubernetes uses, and with its secrets revealed or hidden.
func (w *view) prepare(v any) any {
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for name, e := range v {
			out[name] = w.prepare(e)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, e := range v {
			out[i] = w.prepare(e)
		}
		return out
	case rule.Secret:
		if w.reveals && !v.Private {
			return w.prepare(v.Value)
		}
		w.hides = true
		return hidden{}
	case json.Number:
		if n, err := v.Int64(); err == nil {
			return n
		}
		f, _ := v.Float64() // A number that is out of range is infinite.
		return w.prepare(f)
	case float64:
		if v == math.Trunc(v) && math.Abs(v) < math.MaxInt64 {
			return int64(v)
		}
	}
	return v
}

// value converts a prepared value. n is nil if it has no schema.
func (w *view) value(v any, n *node) ref.Val {
	if v == (hidden{}) {
		w.touched = true // An operator may discard the error.
		return types.NewErr("the value is secret")
	}
	if n != nil && !n.irregular && !(w.hides && n.shape.Sensitive()) {
		return common.UnstructuredToVal(v, n)
	}
	switch v := v.(type) {
	case map[string]any:
		o := &object{view: w, node: n, fields: v}
		if n != nil && !n.dynamic && !n.open && n.additional == nil {
			return record{o}
		}
		return o
	case []any:
		if n != nil {
			n = n.items
		}
		return types.NewDynamicList(itemAdapter{w, n}, v)
	}
	if n != nil && !n.dynamic {
		return common.UnstructuredToVal(v, n)
	}
	return types.DefaultTypeAdapter.NativeToValue(v)
}

// itemAdapter converts the items of a list when they are read.
type itemAdapter struct {
	view *view
	node *node
}

// NativeToValue implements [types.Adapter].
func (a itemAdapter) NativeToValue(v any) ref.Val {
	if converted, ok := v.(ref.Val); ok {
		return converted
	}
	return a.view.value(v, a.node)
}

// object implements [traits.Mapper] for the objects that Kubernetes' library cannot convert.
type object struct {
	view   *view
	node   *node
	fields map[string]any
}

// lookup returns the name of the field that a key selects. A template reads properties and parameters in any case, so where
// the schema does not settle their spelling, a rule must too. A chart ignores another spelling, so the view records it.
func (o *object) lookup(key ref.Val) (name string, found bool, failure ref.Val) {
	text, ok := key.(types.String)
	if !ok {
		return "", false, types.MaybeNoSuchOverloadErr(key)
	}
	name = string(text)
	declares := o.node != nil && len(o.node.names) > 0
	if declares && strings.Contains(name, "__") {
		if unescaped, ok := kubecel.Unescape(name); ok {
			name = unescaped
		}
	}
	_, found = o.fields[name]
	if o.node == nil || o.node.dynamic || o.node.open {
		wanted, matches := name, 0
		for other := range o.fields {
			if rule.SameName(other, wanted) {
				name, found, matches = other, true, matches+1
			}
		}
		if matches > 1 {
			return "", false, types.NewErr("several properties differ only in case from %s", wanted)
		}
		if name != wanted {
			o.view.respelled = wanted
		}
	}
	return name, found && (!declares || o.fields[name] != nil), nil
}

// Find implements [traits.Mapper].
func (o *object) Find(key ref.Val) (ref.Val, bool) {
	name, found, failure := o.lookup(key)
	if !found {
		return failure, failure != nil
	}
	return o.field(name), true
}

func (o *object) field(name string) ref.Val {
	return o.view.value(o.fields[name], o.node.property(name))
}

// Contains implements [traits.Container]. It does not read the value, which may be secret.
func (o *object) Contains(key ref.Val) ref.Val {
	_, found, failure := o.lookup(key)
	if failure != nil {
		return failure
	}
	return types.Bool(found)
}

// Get implements [traits.Indexer].
func (o *object) Get(key ref.Val) ref.Val {
	if v, found := o.Find(key); found {
		return v
	}
	return types.NewErr("no such key: %v", key)
}

// Iterator implements [traits.Iterable].
func (o *object) Iterator() traits.Iterator {
	return types.NewStringList(types.DefaultTypeAdapter, slices.Sorted(maps.Keys(o.fields))).Iterator()
}

// Size implements [traits.Sizer].
func (o *object) Size() ref.Val { return types.Int(len(o.fields)) }

// Equal implements [ref.Val].
func (o *object) Equal(other ref.Val) ref.Val {
	if r, ok := other.(record); ok {
		other = r.object
	}
	m, ok := other.(traits.Mapper)
	if !ok || m.Size() != o.Size() {
		return types.False
	}
	same, _ := other.(*object)
	for _, name := range slices.Sorted(maps.Keys(o.fields)) {
		var v ref.Val
		if same == nil {
			v, ok = m.Find(types.String(name))
		} else if _, ok = same.fields[name]; ok {
			v = same.field(name)
		}
		if !ok || types.Equal(o.field(name), v) != types.True {
			return types.False
		}
	}
	return types.True
}

// ConvertToNative implements [ref.Val].
func (o *object) ConvertToNative(t reflect.Type) (any, error) {
	return nil, fmt.Errorf("an object cannot be converted to %s", t)
}

// ConvertToType implements [ref.Val].
func (o *object) ConvertToType(t ref.Type) ref.Val {
	switch t {
	case types.MapType:
		return o
	case types.TypeType:
		return types.MapType
	}
	return types.NewErr("an object cannot be converted to %s", t.TypeName())
}

// Type implements [ref.Val].
func (o *object) Type() ref.Type { return types.MapType }

// Value implements [ref.Val].
func (o *object) Value() any { return o.fields }

// record is an object that has only declared properties. It is no [traits.Mapper], so that has() does not read a secret.
type record struct{ object *object }

// IsSet implements [traits.FieldTester].
func (r record) IsSet(key ref.Val) ref.Val { return r.object.Contains(key) }

// Get implements [traits.Indexer].
func (r record) Get(key ref.Val) ref.Val { return r.object.Get(key) }

// Equal implements [ref.Val].
func (r record) Equal(other ref.Val) ref.Val { return r.object.Equal(other) }

// ConvertToNative implements [ref.Val].
func (r record) ConvertToNative(t reflect.Type) (any, error) { return r.object.ConvertToNative(t) }

// ConvertToType implements [ref.Val].
func (r record) ConvertToType(t ref.Type) ref.Val { return r.object.ConvertToType(t) }

// Type implements [ref.Val].
func (r record) Type() ref.Type { return types.NewObjectType("object") }

// Value implements [ref.Val].
func (r record) Value() any { return r.object.fields }
