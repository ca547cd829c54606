package oracle

import (
	"fmt"
	"strings"
	"testing"
)

func TestWorkloadMustReachWhatItWrote(t *testing.T) {
	const web = "Deployment/web"
	site := func(address, volume, password string) Snapshot {
		return Snapshot{Objects: map[string]Object{
			web:                             {Fields: map[string]string{hostVariable: "10.0.0.1", passwordVariable: password}},
			"Service/db":                    {Fields: map[string]string{"address": address}},
			"Secret/db-login":               {Fields: map[string]string{PasswordField: password}},
			"PersistentVolumeClaim/db-data": {Volume: volume},
		}}
	}

	for name, c := range map[string]struct {
		after    Snapshot
		reported bool
		want     string
	}{
		"unchanged":                  {site("10.0.0.1", "first", "a"), false, "[]"},
		"a copy":                     {site("10.0.0.1", "copy", "a"), false, "[]"},
		"a copy with a new password": {site("10.0.0.1", "copy", "b"), false, "another password"},
		"a new password":             {site("10.0.0.1", "first", "b"), true, "another password"},
		"an empty volume":            {site("10.0.0.1", "new", "a"), false, "empty volume"},
		"a reported empty volume":    {site("10.0.0.1", "new", "b"), true, "[]"},
		"an outdated address":        {site("10.0.0.2", "first", "a"), false, "no database"},
	} {
		w := NewWrites()
		w.Record(site("10.0.0.1", "first", "a"), []string{web})
		w.Copy("first", "copy")
		if got := fmt.Sprint(w.Check(c.after, web, c.reported)); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestWorkloadReachesABundledDatabaseByItsName(t *testing.T) {
	const web = "Deployment/web"
	site := func(volume, password string) Snapshot {
		return Snapshot{Objects: map[string]Object{
			web:                               {Fields: map[string]string{hostVariable: "db.shop.svc", passwordVariable: password}},
			"Service/db":                      {Fields: map[string]string{"address": "10.0.0.1"}},
			"Secret/db":                       {Fields: map[string]string{PasswordField: password}},
			"PersistentVolumeClaim/data-db-0": {Volume: volume},
		}}
	}

	w := NewWrites()
	w.Record(site("first", "a"), []string{web})
	for want, after := range map[string]Snapshot{"[]": site("first", "a"), "another password": site("first", "b"), "empty": site("new", "a")} {
		if got := fmt.Sprint(w.Check(after, web, false)); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
