//go:build integration

package postgres

import (
	"testing"

	"github.com/radial-project/radial/internal/controlplane/view/observe"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/pgtest"
)

func TestFullDiskIsReportedWhileSmallWritesSucceed(t *testing.T) {
	t.Parallel()
	ctx, s := t.Context(), mustOpen(t, pgtest.Database(t), Options{})
	const fail = ` LANGUAGE plpgsql AS 'BEGIN RAISE disk_full; END';`
	mustExec(t, s, `CREATE FUNCTION no_row() RETURNS trigger`+fail+`CREATE FUNCTION no_table() RETURNS event_trigger`+fail+`
		CREATE TRIGGER no_row BEFORE INSERT ON resources EXECUTE FUNCTION no_row();
		CREATE EVENT TRIGGER no_table ON ddl_command_start EXECUTE FUNCTION no_table()`)
	observed := observe.NewStore(s, nil, "a")
	reported := false
	if _, err := observed.Accept(store.OnOutage(ctx, func(error) { reported = true }), writePlane); err == nil || !reported {
		t.Fatalf("Accept returned %v (outage reported: %t), want an error and a report", err, reported)
	}
	if err := observed.Heartbeat(ctx, store.Replica{Name: "a"}); err != nil {
		t.Fatal(err)
	}
	if observed.Writable(ctx) == nil {
		t.Error("Writable returned nil on a full disk, want an error")
	}
	mustExec(t, s, `DROP EVENT TRIGGER no_table`)
	if err := observed.Writable(ctx); err != nil {
		t.Errorf("Writable returned %v after space was freed, want nil", err)
	}
}
