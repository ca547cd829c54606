package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/stack"
)

// stackOptions are what the commands about stacks are told.
type stackOptions struct {
	file        string
	group       string
	deploy      parameterOptions
	unmanage    string
	deny        string
	principals  []string
	actions     []string
	description string
	credentials []string
	yes         bool
	local       localFlags
}

// stackInput is an update of a stack, read from the command line.
type stackInput struct {
	text        []byte
	given       given
	unmanage    stack.Action
	deny        stack.DenySettings
	description string
	// credentials are by fingerprint, "" for any: never shown.
	credentials map[string]extension.Secrets
}

// stackBackend is where stacks are kept: by a control plane, or by this process.
type stackBackend interface {
	id(name string) core.ID
	apply(ctx context.Context, name string, in stackInput) (arm.Stack, error)
	show(ctx context.Context, name string) (arm.Stack, error)
	list(ctx context.Context) ([]arm.Stack, error)
	// remove deletes a stack; found is false when there was none.
	remove(ctx context.Context, name string, in stackInput) (found bool, err error)
	whatIf(ctx context.Context, name string, in stackInput) ([]arm.StackChange, error)
	export(ctx context.Context, name string) (json.RawMessage, error)
}

func stackCommand(f *factory) *cobra.Command {
	c := &cobra.Command{
		Use: "stack", Aliases: []string{"stacks"}, Short: "Stacks: what a template made, kept as one thing",
		Long: `A stack is a template with the memory of what it made. Applying it again deletes what the template no longer
names; deleting it takes all of it away. Credentials are kept nowhere: they are found, or supplied, anew.

With --local no control plane is needed: the templates run in this process, against the cluster of a
kubeconfig, and the records of stacks lie in that cluster (namespace radial-stacks) or in a file.`,
	}
	c.AddCommand(stackApply(f), stackShow(f), stackList(f), stackDelete(f), stackWhatIf(f), stackExport(f))
	return c
}

func (o *stackOptions) addBackendFlags(c *cobra.Command) {
	c.Flags().StringVarP(&o.group, "group", "g", "", "resource group (default unless set)")
	o.local.add(c)
}

func (o *stackOptions) input(c *cobra.Command) {
	flags := c.Flags()
	flags.StringVarP(&o.file, "file", "f", "", "the template, - for standard input")
	o.deploy.addFlags(c)
	o.unmanageFlag(c, "delete")
	flags.StringVar(&o.deny, "deny-settings-mode", "none",
		"what others may not do to managed objects of Kubernetes: none, denyDelete or denyWriteAndDelete")
	flags.StringSliceVar(&o.principals, "deny-settings-excluded-principals", nil, "users and groups that may all the same")
	flags.StringSliceVar(&o.actions, "deny-settings-excluded-actions", nil,
		"what everybody may, as <group>/<Kind>/<write or delete>; each part may be *")
	flags.StringVar(&o.description, "description", "", "what the stack is for")
	o.credentialsFlag(c)
	required(c, "file")
}

func (o *stackOptions) unmanageFlag(c *cobra.Command, value string) {
	what := "what becomes of resources that are no longer managed: delete or detach"
	if value == "" {
		what += " (what the stack says itself)"
	}
	c.Flags().StringVar(&o.unmanage, "action-on-unmanage", value, what)
}

func (o *stackOptions) credentialsFlag(c *cobra.Command) {
	c.Flags().StringSliceVar(&o.credentials, "credentials-env", nil, "`variable` of the environment with the kubeConfig of a "+
		"cluster (UserOwned) that the template does not name any more; as FINGERPRINT=VARIABLE where there are several; "+
		"as EXTENSION.ENTRY=VARIABLE with a secret entry of an extension's configuration")
}

// readCredentials reads what reaches clusters from the environment: on a command line it could be seen.
func readCredentials(f *factory, o stackOptions) (map[string]extension.Secrets, error) {
	out := map[string]extension.Secrets{}
	for _, arg := range o.credentials {
		fingerprint, variable, ok := strings.Cut(arg, "=")
		if !ok {
			fingerprint, variable = "", arg
		}
		text := f.getenv(variable)
		if text == "" {
			return nil, usagef("--credentials-env: the environment variable %s is not set", variable)
		}
		// No fingerprint has a dot: this is a secret entry of an extension's
		// configuration.
		if i := strings.LastIndexByte(fingerprint, '.'); i > 0 {
			name, entry := fingerprint[:i], fingerprint[i+1:]
			if out[name] == nil {
				out[name] = extension.Secrets{}
			}
			out[name][entry] = text
			continue
		}
		out[fingerprint] = extension.Secrets{"kubeConfig": text}
	}
	return out, nil
}

func (o stackOptions) action() (stack.Action, error) {
	switch a := stack.Action(strings.ToLower(o.unmanage)); a {
	case "", stack.Delete, stack.Detach:
		return a, nil
	}
	return "", usagef("--action-on-unmanage %q is not one of delete, detach", o.unmanage)
}

func readStack(ctx context.Context, f *factory, o stackOptions) (in stackInput, err error) {
	if in.unmanage, err = o.action(); err != nil {
		return in, err
	}
	in.deny = stack.DenySettings{Mode: stack.Mode(o.deny), Principals: o.principals, Actions: o.actions}
	if err := in.deny.Check(); err != nil {
		return in, usagef("%w", err)
	}
	if in.credentials, err = readCredentials(f, o); err != nil {
		return in, err
	}
	in.description = o.description
	o.deploy.local = o.local.local
	in.text, in.given, err = readTemplate(ctx, f, o.file, o.deploy)
	return in, err
}

// openStacks returns the backend that the flags select.
func openStacks(f *factory, o stackOptions) (stackBackend, error) {
	if o.local.local {
		return o.local.open(f, o.group)
	}
	if err := o.local.unused(); err != nil {
		return nil, err
	}
	cp, err := f.connect()
	return planeStacks{cp: cp, group: o.group}, err
}

// sayAction says on every run what becomes of what is not asked for any more.
func sayAction(term *terminal, a stack.Action) {
	if a == stack.Detach {
		fmt.Fprintln(term.Err, "Action on unmanage: detach. What the template no longer names is let go, and stays.")
		return
	}
	fmt.Fprintln(term.Err,
		"Action on unmanage: delete. What the template no longer names is deleted (--action-on-unmanage detach lets it go).")
}

// beginStack reads what a run is asked for and where, and says the action.
func beginStack(ctx context.Context, f *factory, o stackOptions) (stackInput, stackBackend, error) {
	in, err := readStack(ctx, f, o)
	if err != nil {
		return in, nil, err
	}
	at, err := openStacks(f, o)
	if err != nil {
		return in, nil, err
	}
	sayAction(f.term, in.unmanage)
	return in, at, nil
}

func stackApply(f *factory) *cobra.Command {
	var o stackOptions
	c := &cobra.Command{
		Use: "apply NAME -f TEMPLATE", Aliases: []string{"create", "update"}, Short: "Make a stack what a template says",
		Args: cobra.ExactArgs(1),
		Long: `Deploys a template as a stack, and then deletes what the stack manages and the template no longer names:
dependants first, with the identity that each object had when it was made. When the deployment fails nothing
is deleted. What cannot be deleted stays managed, and the next run tries again.`,
		Example: `  radial stack apply shop -f shop.json -p replicas=3
  radial stack apply shop -f shop.json --deny-settings-mode denyDelete --action-on-unmanage detach
  radial stack apply shop -f shop.json --local --kube-context kind-dev`,
		RunE: func(c *cobra.Command, args []string) error {
			ctx := c.Context()
			in, at, err := beginStack(ctx, f, o)
			if err != nil {
				return err
			}
			w, err := at.apply(ctx, args[0], in)
			if err != nil && w.ID == "" {
				return err
			}
			if err := f.term.show(view{data: w, text: appliedText(w)}); err != nil {
				return err
			}
			return stackError(w, err)
		},
	}
	o.input(c)
	o.addBackendFlags(c)
	return c
}

// stackError is why a stack did not become what was asked.
func stackError(w arm.Stack, err error) error {
	if err == nil && w.Properties.ProvisioningState != string(stack.StateSucceeded) {
		err = core.Errorf(core.CodeInternal, "it ended as %s, without a reason", w.Properties.ProvisioningState)
		if w.Properties.Error != nil {
			err = core.ErrorFromWire(w.Properties.Error)
		}
	}
	if err == nil {
		return nil
	}
	e := *core.AsError(supplied(err))
	e.Message = fmt.Sprintf("stack %s %s: %s", w.Name,
		endedAsState(cmp.Or(w.Properties.ProvisioningState, string(stack.StateFailed))), e.Message)
	return &e
}

// supplied says of an error that credentials are missing how a command line is given them.
func supplied(err error) error {
	var needs func(e core.Error) bool
	needs = func(e core.Error) bool {
		return e.Code == core.CodeCredentialsNeeded || slices.ContainsFunc(e.Details, needs)
	}
	if err == nil || !needs(*core.AsError(err)) {
		return err
	}
	out := *core.AsError(err)
	out.Message += ". --credentials-env VARIABLE supplies what a variable of the environment holds"
	return &out
}

func stackShow(f *factory) *cobra.Command {
	var o stackOptions
	c := &cobra.Command{
		Use: "show NAME", Aliases: []string{"get"}, Short: "Show a stack and what it manages", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			at, err := openStacks(f, o)
			if err != nil {
				return err
			}
			w, err := at.show(c.Context(), args[0])
			if err != nil {
				return err
			}
			return f.term.show(view{data: w, text: stackText(w)})
		},
	}
	o.addBackendFlags(c)
	return c
}

func stackList(f *factory) *cobra.Command {
	var o stackOptions
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List stacks", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			at, err := openStacks(f, o)
			if err != nil {
				return err
			}
			all, err := at.list(c.Context())
			if err != nil {
				return err
			}
			t := newTable("STACK", "GROUP", "STATE", "RESOURCES", "ON UNMANAGE", "DENIED")
			for _, w := range all {
				p := w.Properties
				t.add(w.Name, groupIn(w.ID), p.ProvisioningState, fmt.Sprint(len(p.Resources)), string(p.Unmanage.Resources), string(p.Deny.Mode))
			}
			return showList(f.term, all, t, "There are no stacks: radial stack apply makes one.")
		},
	}
	o.addBackendFlags(c)
	return c
}

func stackDelete(f *factory) *cobra.Command {
	var o stackOptions
	c := &cobra.Command{
		Use: "delete NAME", Aliases: []string{"rm"}, Short: "Delete a stack and what it manages", Args: cobra.ExactArgs(1),
		Long: `Deletes what a stack manages, dependants first, and then the stack; with --action-on-unmanage detach only
the stack. Objects whose cluster is gone count as deleted; those whose cluster is another one now are left
alone, and so is the stack.`,
		RunE: func(c *cobra.Command, args []string) error {
			return runStackDelete(c.Context(), f, args[0], o)
		},
	}
	o.unmanageFlag(c, "")
	o.credentialsFlag(c)
	o.addBackendFlags(c)
	confirmFlag(c, &o.yes)
	return c
}

func runStackDelete(ctx context.Context, f *factory, name string, o stackOptions) error {
	action, err := o.action()
	if err != nil {
		return err
	}
	credentials, err := readCredentials(f, o)
	if err != nil {
		return err
	}
	at, err := openStacks(f, o)
	if err != nil {
		return err
	}
	w, err := at.show(ctx, name)
	if core.IsCode(err, core.CodeNotFound) {
		return f.term.done(deleted{ID: at.id(name).String()}, "Stack %s was not there.", name)
	}
	if err != nil {
		return err
	}
	action = cmp.Or(action, w.Properties.Unmanage.Resources, stack.Delete)
	if !o.yes {
		fmt.Fprint(f.term.Err, whatGoes(w, action))
	}
	if err := f.term.confirm(o.yes, deletionQuestion(w)); err != nil {
		return err
	}
	if action == stack.Detach {
		fmt.Fprintln(f.term.Err, "Action on unmanage: detach. What the stack manages stays.")
	} else {
		fmt.Fprintln(f.term.Err, "Action on unmanage: delete. What the stack manages is deleted.")
	}
	found, err := at.remove(ctx, name, stackInput{unmanage: action, credentials: credentials})
	if err != nil {
		return supplied(err)
	}
	n := len(w.Properties.Resources) // none is known of an update that did not come to its end
	if !found {
		return f.term.done(deleted{ID: w.ID}, "Stack %s was not there.", w.Name)
	}
	if n == 0 {
		return f.term.done(deleted{ID: w.ID, Deleted: true}, "Stack %s deleted.", w.Name)
	}
	if action == stack.Detach {
		return f.term.done(deleted{ID: w.ID, Deleted: true}, "Stack %s deleted; %s let go.", w.Name, count(n, "resource"))
	}
	return f.term.done(deleted{ID: w.ID, Deleted: true, With: n}, "Stack %s deleted, with %s.", w.Name, count(n, "resource"))
}

func stackWhatIf(f *factory) *cobra.Command {
	var o stackOptions
	c := &cobra.Command{
		Use: "what-if NAME -f TEMPLATE", Short: "Show what applying a template would do, and do nothing", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			ctx := c.Context()
			in, at, err := beginStack(ctx, f, o)
			if err != nil {
				return err
			}
			stop := f.term.working("comparing")
			changes, err := at.whatIf(ctx, args[0], in)
			stop()
			if err != nil {
				return err
			}
			return f.term.show(view{data: orEmpty(changes), text: stackChangesText(changes)})
		},
	}
	o.input(c)
	o.addBackendFlags(c)
	return c
}

func stackExport(f *factory) *cobra.Command {
	var o stackOptions
	c := &cobra.Command{
		Use: "export NAME", Short: "Show the template that a stack was applied with", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			at, err := openStacks(f, o)
			if err != nil {
				return err
			}
			text, err := at.export(c.Context(), args[0])
			if err != nil {
				return err
			}
			if f.term.output == "table" {
				return f.term.showJSON(text)
			}
			return f.term.show(view{data: text})
		},
	}
	o.addBackendFlags(c)
	return c
}

func sortStacks(all []arm.Stack) {
	slices.SortFunc(all, func(a, b arm.Stack) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) })
}
