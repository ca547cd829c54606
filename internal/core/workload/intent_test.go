package workload

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/radial-project/radial/api/radapp"
)

func TestParseIntentReadsAndValidatesAnnotations(t *testing.T) {
	cases := map[string]struct {
		reason      string
		annotations map[string]string
		want        Intent
	}{
		"enabled": {
			reason:      "enabled alone adopts",
			annotations: map[string]string{radapp.AnnotationEnabled: "true"},
			want:        Intent{Adopted: true},
		},
		"a connection adopts by itself": {
			annotations: map[string]string{"radapp.io/connection-redis": "db"},
			want:        Intent{Adopted: true, Connections: []Connection{{"redis", "db"}}},
		},
		"'false' wins": {
			annotations: map[string]string{"radapp.io/connection-redis": "db", radapp.AnnotationEnabled: "false"},
			want:        Intent{},
		},
		"overrides": {
			annotations: map[string]string{
				radapp.AnnotationEnabled: "True", radapp.AnnotationApplication: "shop", radapp.AnnotationEnvironment: " prod ",
			},
			want: Intent{Adopted: true, Application: "shop", Environment: "prod"},
		},
		"connections are sorted": {
			reason:      "the result must not depend on map order",
			annotations: map[string]string{"radapp.io/connection-b": "2", "radapp.io/connection-a": "1"},
			want:        Intent{Adopted: true, Connections: []Connection{{"a", "1"}, {"b", "2"}}},
		},
		"containers": {
			annotations: map[string]string{radapp.AnnotationEnabled: "true", radapp.AnnotationContainers: "web, proxy,,web"},
			want:        Intent{Adopted: true, Containers: []string{"web", "proxy"}},
		},
		"misspelt connection": {
			annotations: map[string]string{"radapp.io/conection-redis": "db"},
			want: Intent{Problems: []AnnotationProblem{{"radapp.io/conection-redis",
				"unknown annotation radapp.io/conection-redis; did you mean radapp.io/connection-redis?"}}},
		},
		"misspelt enabled": {
			annotations: map[string]string{"radapp.io/enable": "true"},
			want: Intent{Problems: []AnnotationProblem{{"radapp.io/enable",
				"unknown annotation radapp.io/enable; did you mean radapp.io/enabled?"}}},
		},
		"connection without a name": {
			annotations: map[string]string{"radapp.io/connection": "db"},
			want: Intent{Problems: []AnnotationProblem{{"radapp.io/connection",
				"unknown annotation radapp.io/connection; did you mean radapp.io/connection-<name>?"}}},
		},
		"enabled with an invalid value": {
			annotations: map[string]string{radapp.AnnotationEnabled: "yes"},
			want: Intent{
				Problems: []AnnotationProblem{{radapp.AnnotationEnabled, `radapp.io/enabled is "yes"; it must be 'true' or 'false'`}},
			},
		},
		"ignored annotations": {
			reason: "the controller's annotations and other prefixes are ignored",
			annotations: map[string]string{
				radapp.AnnotationStatus: "{", radapp.AnnotationHeld: "true", "example.com/enabled": "true", "radapp.io/protect": "true",
			},
			want: Intent{},
		},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(c.want, ParseIntent(c.annotations)); diff != "" {
				t.Errorf("%s\n(-want +got)\n%s", c.reason, diff)
			}
		})
	}
}

func TestInvalidUsesAnnotationIsReportedWithoutItsValue(t *testing.T) {
	for _, value := range []string{"", "workload:", "workload:a/b/c", "workload:a.b/c", "workload:/a", "a/b/c", "redis://:s3cret@db"} {
		in := ParseIntent(map[string]string{"radapp.io/uses-db": value})
		if len(in.Uses) != 0 || len(in.Problems) != 1 || strings.Contains(in.Problems[0].Message, "s3cret") {
			t.Errorf("%q gives %+v, want only a problem", value, in)
		}
	}
}

func TestUsesAnnotationOfAWorkloadIsStoredAsAURL(t *testing.T) {
	urls := map[string]string{"workload:api": "http://api", "workload:billing/api.v2": "workload://api.v2.billing", "db": ""}
	for value, want := range urls {
		in := ParseIntent(map[string]string{"radapp.io/uses-a": value})
		if len(in.Uses) != 1 || in.Uses[0].WorkloadURL() != want {
			t.Errorf("%q gives %+v, want a connection with the URL %q", value, in, want)
		}
	}
}
