package arm

import (
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	lang "github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// contextValue returns the value of the parameter "context". It marks the secrets of connections that the recipe does not get, so
// that the template cannot take them for values that are not set.
func contextValue(run recipe.Run) (any, error) {
	withheld := run.Withheld()
	if len(withheld) == 0 {
		return run.Context, nil
	}
	value, err := document.ToObject(run.Context)
	if err != nil {
		return nil, err
	}

	connections := jsonvalue.Object(jsonvalue.Object(value["resource"])["connections"])
	for name, secrets := range withheld {
		connection := jsonvalue.Object(connections[name])
		properties := jsonvalue.Object(connection["properties"])
		if properties == nil {
			continue
		}
		whole, err := jsonvalue.Decode(run.Request.Connections[name].Properties)
		if err != nil {
			return nil, err
		}

		pointers := extension.RedactedPointers(properties, whole)
		for _, secret := range secrets {
			pointers = append(pointers, "/"+core.EscapePointer(secret))
		}
		connection["properties"] = lang.MarkRedacted(properties, pointers, "connection "+name,
			"read it with listSecrets(), or roll the recipe out with --connection-secrets")
	}
	return value, nil
}
