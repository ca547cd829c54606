package resource

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

func TestHistoryRecordsChangesWithoutSecrets(t *testing.T) {
	const secret = "hunter2"
	p := newStepProvider(t)
	tv, err := p.Types.Default(database.Type())
	check(t, err)
	prepare := func(properties string) core.Resource {
		fields, err := jsonvalue.Decode([]byte(`{"resourceProvisioning":"manual",` + properties + `}`))
		check(t, err)
		w, err := p.Prepare(t.Context(), database, tv, Request{}, core.Resource{}, arm.Put{Resource: arm.Resource{Properties: fields}})
		check(t, err)
		return w.Resource
	}
	for name, c := range map[string]struct{ before, after, want string }{
		"nothing":             {`"secrets":{"a":"hunter2"},"n":1`, `"n":1,"secrets":{"a":"hunter2"}`, ``},
		"an image":            {`"main":{"image":"shop/web:1"}`, `"main":{"image":"shop/web:2"}`, `main.image "shop/web:1" "shop/web:2"`},
		"added and removed":   {`"a":1`, `"b":{"c":[true]}`, `a 1 ; b.c  [true]`},
		"another type":        {`"a":{"b":1}`, `"a":"<b>"`, `a {"b":1} "<b>"`},
		"a sensitive value":   {`"secrets":{"a":"hunter2"}`, `"secrets":{"a":"other"}`, `secrets hidden`},
		"a sensitive key":     {`"n":1`, `"n":1,"secrets":{"hunter2":"a"}`, `secrets hidden`},
		"a name of a secret":  {`"a":{"apiToken":"hunter2","b":1}`, `"a":{"b":1}`, `a.apiToken hidden`},
		"a login in a URL":    {`"url":"db://u:hunter2@h"`, `"url":"db://h"`, `url hidden`},
		"a variable":          {`"env":{"X":{"value":"hunter2"}}`, `"env":{}`, `env.X.value hidden`},
		"a list of variables": {`"vars":[{"name":"X","value":"hunter2"}]`, `"vars":[]`, `vars hidden`},
		"arguments":           {`"args":["-p","hunter2"]`, `"args":[]`, `args hidden`},
		"a known setting":     {`"env":{"LOG_LEVEL":{"value":"info"}}`, `"env":{}`, `env.LOG_LEVEL.value "info" `},
		"a secure parameter":  {`"a":"x"`, `"a":"with secure-input"`, `a hidden`},
		"a long value":        {`"a":"x"`, `"a":"` + strings.Repeat("x", maxChangeBytes) + `"`, `a hidden`},
		"large properties":    {`"a":"x"`, `"a":"` + strings.Repeat("x", maxComparedBytes) + `"`, `properties hidden`},
	} {
		ctx, _ := redact.With(t.Context())
		redact.Add(ctx, "secure-input")
		op := core.Operation{ResourceID: database, APIVersion: tv.APIVersion}
		op.Request.Changes = p.changesBetween(ctx, prepare(c.before), prepare(c.after))
		var got []string
		for _, f := range p.ShownChanges(op) {
			values := f.Before + " " + f.After
			if f.Hidden {
				values = "hidden"
			}
			got = append(got, strings.TrimPrefix(f.Path, "properties.")+" "+values)
		}
		stored, _ := json.Marshal(op.Request)
		if strings.Join(got, "; ") != c.want || strings.Contains(string(stored), secret) {
			t.Errorf("%s: got %q from the record %s, want %q and no secret", name, got, stored, c.want)
		}
	}
}

func TestHistoryHidesWhatTheSchemaHasSinceMarkedAsSensitive(t *testing.T) {
	recorded := core.FieldChange{Path: []string{"properties", "secrets", "a"}, Before: []byte(`"hunter2"`)}
	op := core.Operation{ResourceID: database, APIVersion: "2023-10-01-preview", Request: core.Request{Changes: []core.FieldChange{recorded}}}
	if got := newStepProvider(t).ShownChanges(op); len(got) != 1 || !got[0].Hidden || strings.Contains(fmt.Sprint(got), "hunter2") {
		t.Errorf("got %+v, want one hidden change", got)
	}
}
