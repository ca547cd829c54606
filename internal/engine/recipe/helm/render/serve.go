// Package render is the work of radial-helm: it loads, checks and renders charts with Helm's library. It reads no file and opens no
// connection. No other program may import it.
package render

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"regexp"

	"helm.sh/helm/v4/pkg/chart/v2/loader"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
)

// LookupFunc returns the object or the list that a chart looks up.
type LookupFunc func(wire.Lookup) (map[string]any, error)

// Serve answers one request. It passes the request's limit to limitMemory before it starts.
func Serve(in io.Reader, out io.Writer, limitMemory func(bytes int64)) error {
	answers, messages := json.NewDecoder(in), json.NewEncoder(out)
	messages.SetEscapeHTML(false)
	ask := func(m wire.Message, answer any) error {
		if err := messages.Encode(m); err != nil {
			return err
		}
		return answers.Decode(answer)
	}
	var request wire.Request
	if err := ask(wire.Message{Hello: wire.Version}, &request); err != nil {
		return err
	}
	limitMemory(request.Memory)
	response := Answer(request, func(l wire.Lookup) (object map[string]any, _ error) {
		var raw json.RawMessage
		if err := ask(wire.Message{Lookup: &l}, &raw); err != nil {
			return nil, err
		}
		err := utiljson.Unmarshal(raw, &object)
		return object, err
	})
	return messages.Encode(wire.Message{Response: &response})
}

// unknownAnchor matches the YAML parser's message for a value that starts with *. It quotes the rest of that value, which
// redaction would not recognize.
var unknownAnchor = regexp.MustCompile(`unknown anchor '[^']*' referenced`)

const noAnchor = "an alias has no anchor; put values that start with * in quotes"

// Answer carries out a request.
func Answer(q wire.Request, lookup LookupFunc) (r wire.Response) {
	if err := answer(q, lookup, &r); err != nil {
		return wire.Response{Error: unknownAnchor.ReplaceAllString(err.Error(), noAnchor), Generated: r.Generated, Secrets: r.Secrets}
	}
	return r
}

func answer(q wire.Request, lookup LookupFunc, r *wire.Response) error {
	if q.Selection != nil {
		return selectVersion(*q.Selection, r)
	}
	c, err := loader.LoadArchive(bytes.NewReader(q.Chart))
	if err != nil {
		return fmt.Errorf("it is not a valid chart: %w", err)
	}
	if err := checkInstallable(c); err != nil {
		return err
	}
	if r.Outputs, err = declaredOutputs(c); err != nil {
		return err
	}
	values := map[string]any{}
	if len(q.Values) > 0 {
		if err := utiljson.Unmarshal(q.Values, &values); err != nil { // Whole numbers are integers, as with helm --set.
			return err
		}
	}
	if q.Release != nil {
		return render(c, values, *q.Release, lookup, r)
	}
	r.Parameters, r.Open = parameters(c)
	if len(q.Shape) > 0 {
		err := json.Unmarshal(q.Shape, &values)
		r.Secrets, r.Parameters = declaredSecrets(c, values, r.Parameters), nil
		return err
	}
	if len(values) == 0 {
		return nil
	}
	return checkGiven(c, values)
}
