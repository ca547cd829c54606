package dbclient

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/core"
)

// Side is the source or the target of a copy.
type Side struct {
	Name  string
	Login Login
	// Shell is the only one that receives the login. If both sides have the same, the data does not pass through this process.
	Shell Shell

	script string // the name of its file in the shell's directory
}

func (s Side) command(step string) string { return "bash " + s.script + " " + step }

// Copy copies one database into another of the same product. Call Prepare, Transfer and Verify in this order.
type Copy struct {
	Source, Target Side
	// Overwrite accepts a target that is not empty, and AllowWriters other sessions on both sides.
	Overwrite, AllowWriters bool
	// DryRun lets Prepare accept writers, and try the schema in a throwaway server. No transfer may follow.
	DryRun bool
	// Notify, if it is set, is told what the copy leaves out or cannot check. It may be called from another goroutine.
	Notify func(note string)

	replaces bool
	noted    *sync.Map
}

// Outlook is what a user should know before a transfer.
type Outlook struct {
	// Replaced names what the target will lose. It is empty if the target is.
	Replaced string
	// Tried reports whether a dry run has loaded the schema.
	Tried bool
}

// Prepare looks at both databases, and returns the reason if the copy must not happen. It changes neither.
func (c *Copy) Prepare(ctx context.Context) (Outlook, error) {
	c.Source.script, c.Target.script = "source.sh", "target.sh"
	c.noted = &sync.Map{}
	if c.Target.Login.Product == Redis {
		c.Target.Login.Database = "" // The source may have several, so a copy takes the whole server.
	}

	source, err := c.inspect(ctx, c.Source)
	if err != nil {
		return Outlook{}, err
	}
	target, err := c.inspect(ctx, c.Target)
	if err != nil {
		return Outlook{}, err
	}

	if err := c.refusal(source, target); err != nil {
		return Outlook{}, err
	}
	if err := c.checkCapacity(ctx, target); err != nil {
		return Outlook{}, err
	}
	for _, note := range source["note"] {
		c.note(note)
	}

	c.replaces = len(target["object"]) > 0
	tried, err := c.checkSchema(ctx)
	return Outlook{Replaced: some(target["object"]), Tried: tried}, err
}

// checkCapacity refuses a Redis whose maxmemory is too small for the source's keys.
func (c *Copy) checkCapacity(ctx context.Context, target report) error {
	capacity, limited := target.number("capacity")
	if !limited {
		return nil
	}
	source, err := c.ask(ctx, c.Source, "measure")
	if err != nil {
		return err
	}

	switch size, known := source.number("size"); {
	case !known:
		c.note("The source does not report the size of its keys, so make sure that they fit into the target's maxmemory.")
	case size > capacity:
		return core.Errorf(core.CodeConflict, "%s would evict or refuse keys, because those of %s need about %dMB: raise its setting "+
			"maxmemory by at least %dMB. %s", c.Target.Name, c.Source.Name, size>>20+1, (size-capacity)>>20+1, unchanged)
	}
	return nil
}

// number returns the value of the line that starts with a word, and whether the report has it.
func (r report) number(word string) (int64, bool) {
	n, err := strconv.ParseInt(strings.Join(r[word], " "), 10, 64)
	return n, err == nil
}

// checkSchema shows the source's schema to the target's client, which notes what would not arrive.
func (c *Copy) checkSchema(ctx context.Context) (tried bool, err error) {
	var schema, out bytes.Buffer
	if err := c.run(ctx, c.Source.Shell, c.Source.command("schema"), nil, &schema); err != nil {
		return false, fmt.Errorf("cannot read %s: %w", c.Source.Name, err)
	}

	step := "preview"
	if c.DryRun {
		step = "rehearse"
	}
	if err := c.run(ctx, c.Target.Shell, c.Target.command(step), &schema, &out); err != nil {
		return false, fmt.Errorf("%s cannot take the schema of %s: %w", c.Target.Name, c.Source.Name, err)
	}
	return out.String() == "tried\n", nil
}

func (c *Copy) inspect(ctx context.Context, side Side) (report, error) {
	if err := c.run(ctx, side.Shell, "umask 077; cat >"+side.script, strings.NewReader(side.Login.Script()), io.Discard); err != nil {
		return nil, fmt.Errorf("cannot start the client of %s: %w", side.Name, err)
	}
	return c.ask(ctx, side, "inspect")
}

func (c *Copy) refusal(source, target report) error {
	sameAddress := c.Source.Shell == c.Target.Shell && c.Source.Login.address() == c.Target.Login.address()
	switch {
	case sameAddress, slices.ContainsFunc(source["reads"], func(id string) bool { return slices.Contains(target["is"], id) }):
		return SameDatabase(c.Source.Name, c.Target.Name)
	case len(source["object"]) == 0:
		return core.Errorf(core.CodeConflict, "%s is empty, so there is nothing to copy: name the source first, and check which "+
			"database its connection data names", c.Source.Name)
	case len(target["object"]) > 0 && !c.Overwrite:
		return core.Errorf(core.CodeConflict, "%s is not empty (%s): use --overwrite to replace its data", c.Target.Name, some(target["object"]))
	case c.AllowWriters, c.DryRun:
		return nil
	case len(source["session"]) > 0:
		return InUse(c.Source.Name, sessions(source))
	case len(target["session"]) > 0:
		return InUse(c.Target.Name, sessions(target))
	}
	return nil
}

func (l Login) address() [3]string { return [3]string{strings.ToLower(l.host), l.port, l.Database} }

func sessions(r report) (all []string) {
	for _, s := range r["session"] {
		all = append(all, "session "+s)
	}
	return all
}

// SameDatabase returns the refusal of a target that is the source.
func SameDatabase(source, target string) error {
	return core.Errorf(core.CodeConflict, "%s and %s are the same database: name another target", source, target)
}

// InUse returns the refusal of a database that has writers.
func InUse(name string, writers []string) error {
	return core.Errorf(core.CodeConflict, "%s has running writers (%s): stop them, or use --allow-writers if the copy may lack "+
		"what they write", name, some(writers))
}

// some lists the first few items.
func some(items []string) string {
	const shown = 5
	if len(items) > shown {
		return fmt.Sprintf("%s and %d more", strings.Join(items[:shown], ", "), len(items)-shown)
	}
	return strings.Join(items, ", ")
}

// Transfer copies the data. It calls progress about once a second, from another goroutine.
func (c *Copy) Transfer(ctx context.Context, progress func(bytes int64)) (err error) {
	send, receive := c.Source.command("dump"), c.Target.command("receive load")
	if c.replaces {
		send, receive = c.Source.command("export_whole"), c.Target.command("receive overwrite")
	}

	if c.Source.Shell == c.Target.Shell {
		err = c.run(ctx, c.Source.Shell, send+" | "+receive, nil, meter(progress))
	} else {
		err = c.relay(ctx, send, receive, meter(progress))
	}

	switch {
	case err == nil, ctx.Err() != nil:
		return err
	case strings.HasSuffix(err.Error(), unchanged):
		return fmt.Errorf("the copy failed: %w", err)
	default:
		return fmt.Errorf("the copy failed: %w\nThe source is unchanged, and %s", err, c.Aftermath())
	}
}

// Aftermath describes the target of a transfer that has not finished.
func (c *Copy) Aftermath() string {
	if c.Target.Login.Product == PostgreSQL {
		return c.Target.Name + " has either what it had or the whole copy"
	}
	return c.Target.Name + " may have a part of the data: remove the cause, and repeat the copy with --overwrite"
}

// relay passes the output of a script in the source's shell to one in the target's.
func (c *Copy) relay(ctx context.Context, send, receive string, out io.Writer) error {
	sending, stop := context.WithCancel(ctx)
	defer stop()
	r, w := io.Pipe()
	sent := make(chan error, 1)
	go func() {
		sent <- c.run(sending, c.Source.Shell, send, nil, w)
		w.Close()
	}()

	received := c.run(ctx, c.Target.Shell, receive, r, out)
	if received != nil {
		stop()
	}
	_, _ = io.Copy(io.Discard, r) // The sender cannot end while it waits for a reader.

	err := <-sent
	if received != nil && errors.Is(err, context.Canceled) {
		return received
	}
	return errors.Join(err, received)
}
