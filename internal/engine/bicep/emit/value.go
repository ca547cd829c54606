// Package emit turns a checked Bicep file into an ARM template or a parameters file.
//
// The syntax tree is first lowered to a tree of [Value], which holds JSON and template expressions alike. [Marshal]
// then writes each value in the form that its position needs: an object is JSON in a resource's body, and a call of
// createObject inside an expression.
package emit

// Value is a JSON value or a template expression. Values are shared, so a finished value must not be changed.
type Value interface{ isValue() }

type (
	// String is a user's text. It is escaped where a deployment would mistake it for an expression.
	String string
	// Text is a JSON string that is written as it is.
	Text string
	// Int is an integer.
	Int int64
	// Number is the JSON text of a number that is not an integer.
	Number string
	// Bool is true or false.
	Bool bool
	// Null is the null value.
	Null struct{}
	// Array is a list of values.
	Array []Value
	// Raw is a valid JSON document, such as a compiled module, which is copied with new indentation.
	Raw []byte
)

// Call is a call of a template function.
type Call struct {
	Name string
	Args []Value
}

// Access reads a property or an element of a value.
type Access struct {
	Base, Key Value
}

// Object is an object that remembers the order of its members.
type Object struct {
	Members []Member
}

// Member is one member of an [Object].
type Member struct {
	Name string
	// Key computes the name. If it is set, Name is not used.
	Key   Value
	Value Value
	// Escape marks Name as a user's text, which must not be mistaken for an expression or a copy loop.
	Escape bool
}

// computed is a value that is written as an expression even where JSON could express it.
type computed struct{ Value }

func (String) isValue()  {}
func (Text) isValue()    {}
func (Int) isValue()     {}
func (Number) isValue()  {}
func (Bool) isValue()    {}
func (Null) isValue()    {}
func (Array) isValue()   {}
func (Raw) isValue()     {}
func (*Call) isValue()   {}
func (*Access) isValue() {}
func (*Object) isValue() {}

// NewObject returns an object without members.
func NewObject() *Object { return &Object{} }

// sizedObject returns an empty object with capacity for n members.
func sizedObject(n int) *Object { return &Object{Members: make([]Member, 0, n)} }

// Add appends a member, unless the value is nil. The name is written as it is.
func (o *Object) Add(name string, value Value) *Object {
	if object, ok := value.(*Object); value != nil && (!ok || object != nil) {
		o.Members = append(o.Members, Member{Name: name, Value: value})
	}
	return o
}

// AddEscaped appends a member whose name is a user's text.
func (o *Object) AddEscaped(name string, value Value) *Object {
	o.Members = append(o.Members, Member{Name: name, Value: value, Escape: true})
	return o
}

// Set replaces the value of a member, or appends the member. A nil value changes nothing.
func (o *Object) Set(name string, value Value) *Object {
	for i := range o.Members {
		if m := &o.Members[i]; m.Key == nil && m.Name == name && value != nil {
			m.Value = value
			return o
		}
	}
	return o.Add(name, value)
}

// Get returns the value of a member, or nil.
func (o *Object) Get(name string) Value {
	for i := range o.Len() {
		if m := &o.Members[i]; m.Key == nil && m.Name == name {
			return m.Value
		}
	}
	return nil
}

// Len returns the number of members. A nil object has none.
func (o *Object) Len() int {
	if o == nil {
		return 0
	}
	return len(o.Members)
}

func call(name string, args ...Value) *Call { return &Call{Name: name, Args: args} }

func index(base, key Value) Value { return &Access{Base: base, Key: key} }

func property(base Value, names ...string) Value {
	for _, name := range names {
		base = index(base, String(name))
	}
	return base
}
