package arm

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"weak"

	lang "github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/recipes"
)

func TestOnlyTheLastSmallTemplatesStayInMemory(t *testing.T) {
	s := newTemplates()
	parse := func(description string) weak.Pointer[lang.Template] {
		parsed, err := s.parse(fmt.Appendf(nil, `{"metadata": {"description": %q}, "resources": []}`, description))
		if err != nil {
			t.Fatal(err)
		}
		return weak.Make(parsed)
	}

	oldest, used := parse("oldest"), parse("used")
	for i := range maxRetainedTemplates {
		parse(fmt.Sprint(i))
		parse("used")
	}
	large := parse(strings.Repeat("a", maxRetainedBytes))
	runtime.GC()

	if oldest.Value() != nil || large.Value() != nil {
		t.Errorf("the oldest template stays: %t, and the large one: %t", oldest.Value() != nil, large.Value() != nil)
	}
	if parse("used") != used {
		t.Error("the template that was used last is parsed again")
	}
}

func TestEveryBundledTemplateIsSmallEnoughToStayInMemory(t *testing.T) {
	for _, r := range recipes.Local() {
		if size := len(r.Template()); size > maxRetainedBytes {
			t.Errorf("%s has %d bytes: raise maxRetainedBytes", r.Dir, size)
		}
	}
}
