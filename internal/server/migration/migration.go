// Package migration brings the rows of a store to [store.DataVersion]. It is the one place that knows the forms in which earlier
// releases stored them. A server runs it before it serves or works, so it also covers a store that was restored from a backup.
//
// # Guarantees
//
//   - It changes no entity tag, deletes nothing, starts no operation and asks no cluster.
//   - It can be killed at any point, and run by several replicas at once. Converting a record a second time changes nothing, and the
//     data version is raised last.
//   - A record that cannot be converted is left as it is, with a warning. It never keeps the server from starting.
//
// # Design
//
// A conversion writes what a reader would otherwise have to infer. Facts that were never recorded, such as who has authorized a run, stay
// with their readers, because a guess must not become a record. So do the forms of objects in clusters, which may be unreachable now.
// The tests in test/upgrades open a recorded store of each release.
package migration

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/store"
)

// batchSize is the number of records in one transaction.
const batchSize = 500

// Options holds the parts of a server that has not begun to serve. All fields are required.
type Options struct {
	Store       store.Store
	Provider    *resource.Provider
	Deployments *deployment.Service
	Resources   *provision.Controller
	// LoadTypes gives the provider the registered types.
	LoadTypes func(context.Context) error
	Now       func() time.Time
	Log       *slog.Logger
}

// pass is one migration of a store that has the data version from.
type pass struct {
	Options
	from int
	// rewritten counts the records that have changed.
	rewritten int
}

// Run migrates the store, unless it has this release's data version.
func Run(ctx context.Context, o Options) error {
	from, err := o.Store.DataVersion(ctx)
	if err != nil {
		return err
	}
	if from == store.DataVersion {
		return nil
	}
	if from > store.DataVersion {
		return core.Errorf(core.CodeUnavailable, "the store has data version %d, but this release (%s) supports versions up to %d: "+
			"use the release that has migrated it, or restore the backup from before the upgrade", from, core.Version, store.DataVersion)
	}

	o.Log.Info("migrating the store", "from", from, "to", store.DataVersion)
	p := &pass{Options: o, from: from}
	ctx, _ = redact.With(ctx)
	err = p.run(ctx)
	if core.IsCode(err, store.CodeChanged) { // Another replica has finished first.
		return Run(ctx, o)
	}
	if err != nil {
		return fmt.Errorf("cannot migrate the store: %w", err)
	}

	o.Log.Info("migrated the store", "dataVersion", store.DataVersion, "records", p.rewritten)
	return nil
}

func (p *pass) run(ctx context.Context) error {
	found, err := p.scan(ctx)
	if err != nil {
		return err
	}

	if err := p.write(ctx, found.messages); err != nil {
		return err
	}
	if err := p.convert(ctx, found.records, p.convertRecord); err != nil {
		return err
	}

	if err := p.sealSecrets(ctx, found.resources); err != nil {
		return err
	}

	// The inputs of a resource follow from its type and its environment, so those come first.
	if len(found.withoutInputs) > 0 {
		if err := p.LoadTypes(ctx); err != nil {
			return err
		}
	}
	if err := p.convert(ctx, found.withoutInputs, p.addInputs); err != nil {
		return err
	}

	if err := p.recordSSLModes(ctx, found.records); err != nil {
		return err
	}

	// An environment and its resources must change together, so they go into the transaction that ends the migration.
	last, err := p.dropEmptyStorage(ctx, found.environments)
	if err != nil {
		return err
	}
	if last, err = p.unpin(ctx, last, found); err != nil {
		return err
	}
	p.rewritten += len(last)
	return p.Store.Rewrite(ctx, p.from, store.DataVersion, last)
}

// candidates are the records that may have an earlier form.
type candidates struct {
	records, resources, withoutInputs, environments, recipeSets []store.Record
	// declared holds the keys of the recipe sets that a template has written.
	declared map[string]bool
	// messages are converted already, because that needs no other record.
	messages []store.Record
}

// scan reads the store once. It holds a connection meanwhile, so it leaves the conversions that read other records for later.
func (p *pass) scan(ctx context.Context) (found candidates, _ error) {
	found.declared = map[string]bool{}
	scanned := errors.New("no later kind of record has an earlier form")
	err := p.Store.Export(ctx, func(store.Contents) error { return nil }, func(r store.Record) error {
		switch r.Kind() {
		case store.KindManifest:
			found.records = append(found.records, r)
		case store.KindResource:
			found.addResource(r)
		case store.KindOperation:
			if r.Operation.Kind == "" {
				found.records = append(found.records, r)
			}
		case store.KindMessage:
			if addReason(&r.Message.Message) {
				found.messages = append(found.messages, r)
			}
		case store.KindAudit, store.KindAttachment:
			return scanned
		}
		return nil
	})
	if errors.Is(err, scanned) {
		return found, nil
	}
	return found, err
}

func (c *candidates) addResource(r store.Record) {
	row := r.Resource.Resource
	if conversionOf(row) != nil {
		c.records = append(c.records, r)
	}
	if core.IsEnvironment(row.ID.Type()) {
		c.environments = append(c.environments, r)
	}
	if isRecipeSet(row.ID) {
		c.recipeSets = append(c.recipeSets, store.Record{Resource: &store.ResourceRecord{Resource: row}})
	}
	if _, isResource := statusOf(row); isResource {
		c.resources = append(c.resources, r)
	}
	if lacksInputs(r.Resource) {
		c.withoutInputs = append(c.withoutInputs, r)
	}

	for _, o := range r.Resource.Outputs {
		if isRecipeSet(o.ID) {
			c.declared[o.ID.Key()] = true
		}
	}
}

func isRecipeSet(id core.ID) bool { return core.IsEnvironment(id.Type()) || recipe.IsPack(id.Type()) }

// conversion edits a record, and reports whether that has changed it.
type conversion func(context.Context, store.Record) (changed bool, _ error)

func (p *pass) convertRecord(ctx context.Context, r store.Record) (bool, error) {
	switch r.Kind() {
	case store.KindManifest:
		return moveMarks(r.Manifest)
	case store.KindOperation:
		return p.addKindAndPlan(ctx, r.Operation)
	default:
		return conversionOf(r.Resource.Resource)(p, ctx, &r.Resource.Resource)
	}
}

// convert applies a conversion to records, and stores those that it changes.
func (p *pass) convert(ctx context.Context, records []store.Record, convert conversion) error {
	converted, err := p.changedBy(ctx, records, convert)
	if err != nil {
		return err
	}
	return p.write(ctx, converted)
}

// changedBy applies a conversion to records, and returns those that it changes.
func (p *pass) changedBy(ctx context.Context, records []store.Record, convert conversion) (converted []store.Record, _ error) {
	ctx, outage := store.WatchOutages(ctx)
	for _, r := range records {
		changed, err := convert(ctx, r)
		if err := errors.Join(outage(), ctx.Err()); err != nil { // A record that could not be read is not a record that is missing.
			return nil, err
		}

		if err != nil {
			p.Log.Warn("cannot migrate a record, which stays as it is: write it again", "record", nameOf(r),
				"error", redact.Text(ctx, err.Error()))
		} else if changed {
			converted = append(converted, r)
		}
	}
	return converted, nil
}

func (p *pass) write(ctx context.Context, records []store.Record) error {
	for batch := range slices.Chunk(records, batchSize) {
		if err := p.Store.Rewrite(ctx, p.from, p.from, batch); err != nil {
			return err
		}
		p.rewritten += len(batch)
	}
	return nil
}

func nameOf(r store.Record) string {
	switch r.Kind() {
	case store.KindManifest:
		return "the types of " + r.Manifest.Namespace
	case store.KindOperation:
		return "an operation of " + r.Operation.ResourceID.String()
	default:
		return r.Resource.Resource.ID.String()
	}
}
