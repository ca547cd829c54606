// Package input reads the files and values that users pass to commands.
package input

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"reflect"
	"strings"
	"unicode/utf8"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core/schema/outline"
	"github.com/radial-project/radial/internal/text/document"
)

// File reads a text file, or standard input for "-".
func File(file string, in io.Reader) (raw []byte, err error) {
	if file == "-" {
		raw, err = io.ReadAll(in)
	} else {
		raw, err = os.ReadFile(file)
	}
	if err != nil {
		return nil, exit.Usagef("cannot read the file: %w", err)
	}
	return Text(file, raw)
}

// Text converts the content of a file to UTF-8.
func Text(file string, raw []byte) ([]byte, error) {
	text, err := document.Text(raw)
	if err != nil {
		return nil, InvalidFile(file, err)
	}
	return text, nil
}

// InvalidFile returns the usage error for a file whose content cannot be used.
func InvalidFile(file string, err error) error {
	if file == "-" {
		file = "standard input"
	}
	return exit.Usagef("cannot read %s: %w", file, err)
}

// Body reads a resource from a file that contains either the whole resource or only its properties. The schema decides
// whether an unquoted YAML value such as yes or 0644 is text.
func Body(file string, term *ui.Terminal, schema outline.Outline) (*arm.Resource, error) {
	body := &arm.Resource{Location: "global", Properties: map[string]any{}}
	if file == "" {
		return body, nil
	}
	raw, err := File(file, term.In)
	if err != nil {
		return nil, err
	}
	if err := decodeResource(raw, body); err != nil {
		return nil, InvalidFile(file, err)
	}
	document.Resolve(body.Properties, func(at document.Place, a document.Ambiguous) bool {
		typed := schema.AsksFor(at.Path, a.Typed)
		if typed && a.IsOctal() {
			fmt.Fprintf(term.Err, "Warning: a number in %.80q is octal because it has a leading zero: write 0o before it, or remove the zero.\n",
				at.Path[0])
		}
		return typed
	})
	return body, nil
}

func decodeResource(raw []byte, body *arm.Resource) error {
	v, err := document.Read(raw, document.Options{KeepAmbiguous: true})
	if err != nil {
		return err
	}
	whole, ok := v.(map[string]any)
	if !ok {
		return fmt.Errorf("it must contain an object: a resource or its properties")
	}
	if body.Properties, ok = fieldOf[map[string]any](whole, "properties"); !ok {
		body.Properties = whole
		return nil
	}
	// The file is a whole resource, so its tags and location must be read as strings.
	if v, err = document.Read(raw, document.Options{Shape: reflect.TypeFor[arm.Resource]()}); err != nil {
		return err
	}
	whole = v.(map[string]any)
	if location, ok := fieldOf[string](whole, "location"); ok {
		body.Location = location
	}
	given, _ := fieldOf[any](whole, "tags")
	tags, ok := given.(map[string]any)
	if !ok && given != nil {
		return fmt.Errorf("tags must be an object of strings")
	}
	body.Tags = map[string]string{}
	for name, tag := range tags {
		switch tag.(type) {
		case string, json.Number, bool:
			body.Tags[name] = fmt.Sprint(tag)
		default:
			return fmt.Errorf("the tag %q must be a string", name)
		}
	}
	return nil
}

// fieldOf looks up a field of type T case-insensitively, as the server does.
func fieldOf[T any](object map[string]any, name string) (none T, found bool) {
	for key, v := range object {
		if value, ok := v.(T); ok && strings.EqualFold(key, name) {
			return value, true
		}
	}
	return none, false
}

// JSONOrText reads a value whose type is not declared: as JSON if it is JSON, and
// otherwise as a string.
func JSONOrText(value string) (any, error) {
	var v any
	err := document.DecodeJSON([]byte(value), &v)
	valid, structured := json.Valid([]byte(value)), strings.ContainsAny(value, `{["`)
	switch {
	case err == nil && (valid || structured):
		return v, nil
	case valid && structured:
		return nil, err
	}
	return value, nil // This includes 1//2, and a commit id such as 123e4567.
}

// CheckArguments refuses NAME=VALUE arguments that JSON cannot carry unchanged.
// File names may have any bytes.
func CheckArguments(args []string) error {
	for i, arg := range args {
		_, value, assignment := strings.Cut(arg, "=")
		if !assignment || utf8.ValidString(arg) {
			continue
		}
		if _, err := os.Stat(strings.TrimPrefix(value, "@")); err != nil {
			return exit.Usagef("argument %d is not valid UTF-8: set the terminal or the script to UTF-8", i+1)
		}
	}
	return nil
}

// Limited reads a text file, or standard input for "-", and rejects more than 16 MiB.
func Limited(path string, in io.Reader) ([]byte, error) {
	const limit = 16 << 20
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		in = f
	}
	raw, err := io.ReadAll(io.LimitReader(in, limit+1))
	if err == nil && len(raw) > limit {
		err = fmt.Errorf("%s is larger than %d bytes", path, limit)
	}
	if err != nil {
		return nil, err
	}
	return Text(path, raw)
}

// Assign sets properties from path=value pairs. A path is a dot-separated list of names, and a value is parsed
// as JSON if possible. Errors refer to the given flag name.
func Assign(flag string, properties map[string]any, set []string) error {
	for _, one := range set {
		path, value, ok := strings.Cut(one, "=")
		if !ok || path == "" {
			return exit.Usagef("--%s %q is not of the form path=value", flag, one)
		}
		names := strings.Split(path, ".")
		at := properties
		for _, n := range names[:len(names)-1] {
			next, ok := at[n].(map[string]any)
			if !ok {
				if at[n] != nil {
					return exit.Usagef("--%s %q: %q is not an object", flag, one, n)
				}
				next = map[string]any{}
				at[n] = next
			}
			at = next
		}
		v, err := JSONOrText(value)
		if err != nil {
			return exit.Usagef("--%s %s: %w", flag, path, err)
		}
		at[names[len(names)-1]] = v
	}
	return nil
}
