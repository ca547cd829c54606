package input

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func encoded(v any) string {
	raw, _ := json.Marshal(v)
	return string(raw)
}

func TestAssignValuesReadsAsHelmSet(t *testing.T) {
	for set, want := range map[string]string{
		`image.tag=16.10`:                           `{"image":{"tag":"16.10"}}`,
		`a=1e3 b=007 c=0 d=-12 e=+5 f=1.0 g=`:       `{"a":"1e3","b":"007","c":0,"d":-12,"e":5,"f":"1.0","g":""}`,
		`a=12345678901234567890 b=9007199254740993`: `{"a":"12345678901234567890","b":9007199254740993}`,
		`a=TRUE b=false c=Null d=yes`:               `{"a":true,"b":false,"c":null,"d":"yes"}`,
		`notes.prometheus\.io/scrape=yes`:           `{"notes":{"prometheus.io/scrape":"yes"}}`,
		`a\=b\\=c=d\.e,f`:                           `{"a=b\\":"c=d\\.e,f"}`,
		`a={"b":1.5} c=[1] d="7" e={{context.x}}`:   `{"a":{"b":1.5},"c":[1],"d":"7","e":"{{context.x}}"}`,
		`env[1].name=A env[1].value=1 m[0][1]=x`:    `{"env":[null,{"name":"A","value":1}],"m":[[null,"x"]]}`,
		`a=null a.b=1 c.d=1 c=null`:                 `{"a":{"b":1},"c":null}`,
		`a`:                                         `is not of the form`,
		`a..b=1`:                                    `has an empty name`,
		`[0]=1`:                                     `has an empty name`,
		`=1`:                                        `has an empty name`,
	} {
		values := map[string]any{}
		err := AssignValues("parameter", values, strings.Fields(set))
		if err == nil && encoded(values) != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %s and the error %v, want %s", set, encoded(values), err, want)
		}
	}
}

func TestValuesFilesMergeAsInHelm(t *testing.T) {
	first := filepath.Join(t.TempDir(), "first.yaml")
	text := "---\nstorage: {enabled: yes, size: 1Gi}\nlist: [1, 2]\nuser: {id: 1}\n--- # more\nmode: 0644\n---\n# nothing\n"
	if err := os.WriteFile(first, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	values, err := ValuesFiles([]string{first, "-"}, strings.NewReader("storage: {size: 5Gi}\nlist: [3]\nuser:\n"))
	if want := `{"list":[3],"mode":420,"storage":{"enabled":true,"size":"5Gi"},"user":null}`; err != nil || encoded(values) != want {
		t.Errorf("got %s and the error %v, want %s", encoded(values), err, want)
	}
	if _, err := ValuesFiles([]string{"-"}, strings.NewReader("[1]")); err == nil || !strings.Contains(err.Error(), "an object of values") {
		t.Errorf("a list gives the error %v, want one that asks for an object", err)
	}
}
