package address

import (
	"strings"
	"testing"
)

func TestParseValidatesAddressAndHidesPassword(t *testing.T) {
	for in, want := range map[string]struct{ file, printed, err string }{
		"radial.db":            {file: "radial.db", printed: "radial.db"},
		"/var/lib/a:b.db":      {file: "/var/lib/a:b.db", printed: "/var/lib/a:b.db"},
		"sqlite:radial.db":     {file: "radial.db", printed: "radial.db"},
		"sqlite:///var/r.db":   {file: "/var/r.db", printed: "/var/r.db"},
		"sqlite:":              {err: "has no file name"},
		"":                     {err: "address is empty"},
		"mysql://host/x":       {err: "mysql://"},
		"postgres://db/radial": {printed: "postgres://db/radial"},
		"postgresql://u@db/r":  {printed: "postgresql://db/r"},
		"postgres://u:p@db:5/r?sslmode=verify-full&password=x": {printed: "postgres://db:5/r"},
		"postgres://u:p%40@w@db/r":                             {printed: "postgres://db/r"},
		"postgres://db/r?password=a@secret":                    {printed: "postgres://…"},
		"postgres://u:sec?ret@db/r":                            {printed: "postgres://…"},
		"postgres:u:secret@db/r":                               {printed: "postgres://db/r"},
	} {
		a, err := Parse(in)
		switch {
		case want.err != "":
			if err == nil || !strings.Contains(err.Error(), want.err) {
				t.Errorf("Parse(%q) returned error %v, want one containing %q", in, err, want.err)
			}
		case err != nil || a.File != want.file || a.String() != want.printed:
			t.Errorf("Parse(%q) = %+v (printed as %q), %v; want %+v", in, a, a.String(), err, want)
		}
	}
}
