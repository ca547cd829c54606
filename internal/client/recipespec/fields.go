package recipespec

import "strings"

// Field says what a field of a Recipe's spec means to the parts that handle the spec as a whole.
type Field struct {
	Restore Restore
	Change  Change
}

// Restore says whether radial backup restore copies a field into the Recipe that it creates.
type Restore int

// The zero value copies nothing.
const (
	// NotCopied fields are left out.
	NotCopied Restore = iota + 1
	// CopiedUnlessTemporary fields are left out of a Recipe that the command deletes again.
	CopiedUnlessTemporary
	// Copied fields are always copied.
	Copied
)

// Change says whether the change of a field rules out the connection data of the earlier spec, so that a rollout waits for the new one.
type Change int

// The zero value is no answer.
const (
	// NoInput fields have no effect on the database or its connection data.
	NoInput Change = iota + 1
	// KeepsDatabase fields may change the connection data, which still leads to the same database.
	KeepsDatabase
	// DependsOnKey fields are objects, of which only the keys that name a database or an address rule the data out.
	DependsOnKey
	// ReplacesAfterRun fields lead to another database, but only once the recipe has run.
	ReplacesAfterRun
	// OtherDatabase fields rule the data out.
	OtherDatabase
)

// fields has a row for each field of radapp.RecipeSpec, by its JSON name in lower case.
var fields = map[string]Field{
	"type":              {Copied, OtherDatabase},
	"application":       {Copied, OtherDatabase},
	"environment":       {Copied, OtherDatabase},
	"continues":         {NotCopied, OtherDatabase}, // The copy must not take over an existing resource.
	"recipe":            {Copied, ReplacesAfterRun},
	"parameters":        {Copied, DependsOnKey},
	"parametersfrom":    {Copied, KeepsDatabase},
	"values":            {Copied, DependsOnKey},
	"valuesfrom":        {Copied, DependsOnKey},
	"secretname":        {CopiedUnlessTemporary, NoInput},
	"secretkeys":        {CopiedUnlessTemporary, NoInput},
	"deletionpolicy":    {CopiedUnlessTemporary, NoInput},
	"allowednamespaces": {Copied, NoInput},
	"allowdataloss":     {Copied, NoInput},
}

// FieldNamed returns the answers for a field of the spec, whose case it ignores. They are zero for a field of a newer release.
func FieldNamed(name string) Field { return fields[strings.ToLower(name)] }

// IsCopied reports whether a restore copies the field into a Recipe, which may be a temporary one.
func (f Field) IsCopied(temporary bool) bool {
	return f.Restore == Copied || (f.Restore == CopiedUnlessTemporary && !temporary)
}
