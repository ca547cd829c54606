package builtins

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/radial-project/radial/internal/engine/template"
)

const shop = `{"a.b": 0, "limit": 2, "items": [{"id": "x", "price": 1}, {"id": "y", "price": 2.5, "sale": true}, {"id": "z", "price": 4}]}`

// shopQueries maps queries to what they select from shop.
var shopQueries = map[string]string{
	"limit": "[2]", "$['a.b', 'limit']": "[0 2]", ".items[1].id": "[y]", "items[-1].id": "[z]", "items[0,2].id": "[x z]",
	"items[1:].id": "[y z]", "items[::2].id": "[x z]", "items[*].id": "[x y z]", "items[0].*": "[x 1]", "$..price": "[1 2.5 4]",
	"items[?(@.sale)].id": "[y]", "items[?(@.price >= 2.5 && @.id != 'z')].id": "[y]",
	"items[?(@.price < $.limit || @.sale == true)].id": "[x y]",
	"Limit": "[]", ".": "[]", "items[3]": "[]", "items[": "[]", "items[::0]": "[]", "items[?(@.id ==)]": "[]",
}

func parseShop(t testing.TB) any {
	root, err := template.ParseValue(shop)
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func TestPathsSelectValues(t *testing.T) {
	for query, want := range shopQueries {
		if got := fmt.Sprint(SelectPath(parseShop(t), query)); got != want {
			t.Errorf("%s selects %s, want %s", query, got, want)
		}
	}
}

func TestPathFindsAValueAtAnyDepth(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		v, query := any("found"), ""
		for range random.IntN(8) {
			if i := random.IntN(6); i < 3 {
				v, query = append(make([]any, i), v), fmt.Sprintf("[%d]%s", i, query)
			} else {
				object := template.NewObject()
				object.Set("key", v)
				v, query = object, []string{".key", "['key']", ".*"}[i-3]+query
			}
		}
		if got := SelectPath(v, "$"+query); len(got) != 1 || got[0] != "found" {
			t.Errorf("%s selects %v", query, got)
		}
	}
}

func FuzzPathLeavesItsInputUnchanged(f *testing.F) {
	for query := range shopQueries {
		f.Add(query)
	}
	want := fmt.Sprint(template.Export(parseShop(f)))
	f.Fuzz(func(t *testing.T, query string) {
		root := parseShop(t)
		SelectPath(root, query)
		if got := fmt.Sprint(template.Export(root)); got != want {
			t.Errorf("%q changed its input to %s", query, got)
		}
	})
}
