package resourcetype

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
)

// openAPIPath is the path of the aggregated API group's OpenAPI document.
const openAPIPath = "/openapi/v3" + armhttp.Prefix

// openAPIIndex serves /openapi/v3. The Kubernetes API server gets the index that it expects from every
// aggregated API, and other clients get the OpenAPI document itself.
func (s *API) openAPIIndex(w http.ResponseWriter, r *armhttp.Request) error {
	if !isAggregator(r) {
		return s.openAPIDocument(w, r)
	}
	sum, err := s.openAPIHash()
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, map[string]any{"paths": map[string]any{
		strings.TrimPrefix(armhttp.Prefix, "/"): map[string]string{"serverRelativeURL": openAPIPath + "?hash=" + sum},
	}})
}

// isAggregator reports whether the Kubernetes API server sent the request on its own behalf.
func isAggregator(r *armhttp.Request) bool {
	const name = "system:aggregator"
	if caller := auth.From(r.Context()); caller != nil {
		return caller.Name == name
	}
	return r.Header.Get("X-Remote-User") == name
}

func (s *API) openAPIDocument(w http.ResponseWriter, r *armhttp.Request) error {
	doc, sum, err := s.openAPI()
	if err != nil {
		return err
	}
	w.Header().Set("ETag", `"`+sum+`"`)
	if strings.Contains(r.Header.Get("If-None-Match"), sum) {
		w.WriteHeader(http.StatusNotModified)
		return nil
	}
	return armhttp.WriteJSON(w, http.StatusOK, doc)
}

// describedTypes is the hash of the OpenAPI document of some manifests.
type describedTypes struct {
	manifests []*manifest.Manifest
	hash      string
}

// openAPIHash returns the hash of the OpenAPI document. The Kubernetes API server asks for it every minute, so the
// document is built again only if the types have changed.
func (s *API) openAPIHash() (string, error) {
	if last := s.described.Load(); last != nil && slices.Equal(last.manifests, s.Types.Manifests()) {
		return last.hash, nil
	}
	_, sum, err := s.openAPI()
	return sum, err
}

// openAPI returns the OpenAPI 3 document for all registered types and its hash.
func (s *API) openAPI() (json.RawMessage, string, error) {
	paths, schemas := map[string]any{}, map[string]any{
		"Error": objectSchema(map[string]any{"error": objectSchema(map[string]any{
			"code": stringSchema(), "message": stringSchema(), "target": stringSchema(),
			"details": map[string]any{"type": "array", "items": map[string]any{"type": "object"}},
			"additionalInfo": map[string]any{
				"type": "array", "items": objectSchema(map[string]any{"type": stringSchema(), "info": map[string]any{}}),
			},
		})}),
	}
	paths[arm.EffectiveRecipesPath] = describeEffectiveRecipes()

	manifests := s.Types.Manifests()
	for _, m := range manifests {
		for name := range m.Types {
			ownPaths, ownSchemas := describeType(m, name)
			if err := errors.Join(addEncoded(paths, ownPaths), addEncoded(schemas, ownSchemas)); err != nil {
				return nil, "", err
			}
		}
	}
	doc, err := json.Marshal(map[string]any{
		"openapi":    "3.0.3",
		"info":       map[string]any{"title": "Radial", "version": core.Version},
		"paths":      paths,
		"components": map[string]any{"schemas": schemas},
	})
	if err != nil {
		return nil, "", err
	}
	sum := sha256.Sum256(doc)
	hash := strings.ToUpper(hex.EncodeToString(sum[:16]))
	s.described.Store(&describedTypes{manifests, hash})
	return doc, hash, nil
}

// addEncoded adds entries to a map as JSON, which takes a fraction of their memory.
func addEncoded(to, entries map[string]any) error {
	for key, v := range entries {
		raw, err := json.Marshal(v)
		if err != nil {
			return err
		}
		to[key] = json.RawMessage(raw)
	}
	return nil
}

// describeType returns the paths and the schemas that a type adds to the OpenAPI document.
func describeType(m *manifest.Manifest, name string) (paths, schemas map[string]any) {
	paths, schemas = map[string]any{}, map[string]any{}
	t := m.Types[name]
	var bodies []any
	versions := slices.Sorted(maps.Keys(t.APIVersions))
	for _, v := range versions {
		component := m.Namespace + "." + name + "." + v
		at := "#/components/schemas/" + component
		schemas[component+".properties"] = t.APIVersions[v].OpenAPI(at + ".properties")
		schemas[component] = map[string]any{
			"type": "object", "description": t.Description, "required": []string{"properties"},
			"x-radial-type": m.Namespace + "/" + name, "x-radial-api-version": v,
			"properties": map[string]any{
				"id": readOnlyString(), "name": readOnlyString(), "type": readOnlyString(), "location": stringSchema(),
				"tags":       map[string]any{"type": "object", "additionalProperties": stringSchema()},
				"systemData": map[string]any{"type": "object", "readOnly": true},
				"properties": map[string]any{"$ref": at + ".properties"},
			},
		}
		bodies = append(bodies, map[string]any{"$ref": at})
	}
	if len(bodies) > 0 {
		addPaths(paths, m.Namespace+"/"+name, versions, oneOf(bodies), t.Description)
	}
	return paths, schemas
}

func oneOf(schemas []any) any {
	if len(schemas) == 1 {
		return schemas[0]
	}
	return map[string]any{"oneOf": schemas}
}

func stringSchema() map[string]any   { return map[string]any{"type": "string"} }
func readOnlyString() map[string]any { return map[string]any{"type": "string", "readOnly": true} }

func objectSchema(properties map[string]any) map[string]any {
	return map[string]any{"type": "object", "properties": properties}
}

// addPaths adds the collection path and the resource path of a type.
func addPaths(paths map[string]any, resourceType string, versions []string, body any, description string) {
	const scope = "/planes/radius/{plane}/resourceGroups/{group}/providers/"
	parameter := func(name, in string, schema any) map[string]any {
		return map[string]any{"name": name, "in": in, "required": true, "schema": schema}
	}
	shared := []any{
		parameter("plane", "path", stringSchema()), parameter("group", "path", stringSchema()),
		parameter("api-version", "query", map[string]any{"type": "string", "enum": versions}),
	}
	failed := response("The request failed.", map[string]any{"$ref": "#/components/schemas/Error"})
	call := func(verb string, responses map[string]any, media string) map[string]any {
		responses["default"] = failed
		c := map[string]any{
			"operationId": verb + "_" + strings.NewReplacer("/", "_", ".", "_").Replace(resourceType),
			"tags":        []string{resourceType}, "responses": responses,
		}
		if description != "" {
			c["description"] = description
		}
		if media != "" {
			c["requestBody"] = map[string]any{"required": true, "content": content(media, body)}
		}
		return c
	}
	list := objectSchema(map[string]any{"value": map[string]any{"type": "array", "items": body}, "nextLink": stringSchema()})
	paths[scope+resourceType] = map[string]any{
		"parameters": shared,
		"get":        call("list", map[string]any{"200": response("A page of resources.", list)}, ""),
	}
	accepted := response("Accepted. Poll the URL in Azure-AsyncOperation.", body)
	put := call("put", map[string]any{"200": response("Written.", body), "201": accepted}, armhttp.MediaJSON)
	patch := call("patch", map[string]any{"200": response("Written.", body), "202": accepted}, "")
	patch["requestBody"] = map[string]any{"required": true, "content": content(armhttp.MediaMergePatch, map[string]any{"type": "object"})}
	paths[scope+resourceType+"/{name}"] = map[string]any{
		"parameters": append(slices.Clone(shared), parameter("name", "path", stringSchema())),
		"get":        call("get", map[string]any{"200": response("The resource.", body)}, ""),
		"put":        put,
		"patch":      patch,
		"delete": call("delete", map[string]any{
			"200": response("Deleted.", nil), "202": response("Accepted. Poll the URL in Azure-AsyncOperation.", nil),
			"204": response("The resource does not exist.", nil),
		}, ""),
	}
}

func content(media string, schema any) map[string]any {
	return map[string]any{media: map[string]any{"schema": schema}}
}

func response(description string, schema any) map[string]any {
	r := map[string]any{"description": description}
	if schema != nil {
		r["content"] = content(armhttp.MediaJSON, schema)
	}
	return r
}

// describeEffectiveRecipes returns the path item of [arm.EffectiveRecipesPath].
func describeEffectiveRecipes() map[string]any {
	listOf := func(items any) any { return map[string]any{"type": "array", "items": items} }
	text, texts := stringSchema(), listOf(stringSchema())
	object, boolean := map[string]any{"type": "object"}, map[string]any{"type": "boolean"}

	recipe := objectSchema(map[string]any{
		"name": text, "resourceType": text, "pack": text, "heldVersion": text,
		"templateKind": text, "templatePath": text, "templateVersion": text, "plainHttp": boolean,
		"parameters": object, "environmentParameters": texts, "lockedParameters": texts, "secretParameters": texts, "publicParameters": texts,
		"unlockedParameters": texts, "deletionPolicy": text, "connectionSecrets": boolean, "rules": listOf(object), "outputs": object,
	})
	pack := objectSchema(map[string]any{"id": text, "code": text, "message": text})
	report := objectSchema(map[string]any{"environment": text, "recipes": listOf(recipe), "packs": listOf(pack), "warning": text})

	return map[string]any{"get": map[string]any{
		"operationId": "list_effectiveRecipes",
		"parameters": []any{
			map[string]any{"name": "api-version", "in": "query", "required": true, "schema": text},
			map[string]any{"name": "environment", "in": "query", "schema": text},
		},
		"responses": map[string]any{
			"200":     response("The recipes in effect in each readable environment.", objectSchema(map[string]any{"value": listOf(report)})),
			"default": response("The request failed.", map[string]any{"$ref": "#/components/schemas/Error"}),
		},
	}}
}
