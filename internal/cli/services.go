package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/descriptor"
	"github.com/radial-project/radial/internal/core/document"
)

// serviceShown is a service with its status decoded.
type serviceShown struct {
	arm.Service
	Status *v1alpha1.AnkkaServiceStatus `json:"status,omitempty"`
}

// storageText says how storage stands, in the provider's words; what of the platform
// asked for it is nobody's concern here.
func storageText(o *v1alpha1.ObjectStorageStatus, what string) string {
	if o == nil {
		return ""
	}
	out := map[string]string{
		"Waiting": "waiting", "Provisioned": "provisioned", "Recovered": "recovered existing bucket", "Supplied": "supplied",
		"Failed": what + " provisioning failed",
	}[string(o.Phase)]
	if out == "" {
		out = strings.ToLower(string(o.Phase))
	}
	if o.Bucket != "" {
		out += " (" + o.Bucket + ")"
	}
	if o.Detail != "" {
		out += ": " + o.Detail
	}
	return out
}

// status is how a service stands as a whole.
func (v serviceShown) status() string {
	switch {
	case v.State == string(core.StateFailed), v.State == string(core.StateCanceled), v.State == string(core.StateDeleting):
		return v.State
	case v.Status == nil || v.Status.Lifecycle == "":
		return "UpdateInProgress"
	case v.Status.Generation < v.Generation && v.Status.Lifecycle != "NotDeployed":
		return "UpdateInProgress"
	}
	return string(v.Status.Lifecycle)
}

func (v serviceShown) detail() string {
	switch {
	case v.Error != "":
		return v.Error
	case v.Status == nil || v.Status.Lifecycle == "":
		return "waiting for the operator"
	}
	return v.Status.Detail
}

func (v serviceShown) instances() string {
	if v.Status == nil {
		return "0/0"
	}
	return fmt.Sprintf("%d/%d", v.Status.ReadyInstances, v.Status.DesiredInstances)
}

func servicesCommand(f *factory) *cobra.Command {
	c := &cobra.Command{
		Use: "services", Aliases: []string{"service", "svc"}, Short: "Services: what a project runs, from a descriptor",
		Long: `A service is described by a document in YAML or JSON and run by the operator in the namespace of its project.`,
	}
	c.AddCommand(servicesApply(f), servicesGet(f), servicesList(f), servicesDelete(f),
		servicesChange(f, "pause", "Keep a service at no instances", "paused"),
		servicesChange(f, "resume", "Let a paused service run again", "resumed"),
		servicesChange(f, "restart", "Replace the instances of a service", "being restarted"))
	return c
}

func waitFlag(c *cobra.Command, wait *bool) {
	c.Flags().BoolVar(wait, "wait", false, "wait until the service is ready, or has failed")
}

func servicePath(project, name string) string { return "/services/" + project + "/" + name }

func servicesApply(f *factory) *cobra.Command {
	var project, file string
	var wait bool
	c := &cobra.Command{
		Use: "apply -f FILE", Short: "Make services what their descriptors say", Args: cobra.NoArgs,
		Long: `Creates or changes the services that descriptors describe, in YAML or JSON; a file may hold several, parted by ---.
All that is wrong is said at once and before anything is sent. The platform sets its own variables (ANKKA_CLOUD_… and
others): a descriptor that sets one is refused.`,
		Example: `  radial services apply -f reports.yaml -p shop --wait
  cat reports.json | radial services apply -f - -p shop`,
		RunE: func(c *cobra.Command, _ []string) error {
			all, err := readDescriptors(file, f.term.In)
			if err != nil {
				return err
			}
			shown := []serviceShown{}
			var text strings.Builder
			for _, d := range all {
				var v serviceShown
				if err := callProjectAPI(c.Context(), f, http.MethodPut, servicePath(project, d.Name), nil, d, &v); err != nil {
					return err
				}
				said := fmt.Sprintf("Service %q of project %q is applied, at generation %d.\n", v.Name, project, v.Generation)
				if v.State != string(core.StateSucceeded) {
					said = fmt.Sprintf("Service %q of project %q is kept; the cluster has not taken it yet.\n", v.Name, project)
				}
				if wait {
					if v, err = waitService(c.Context(), f, project, d.Name); err != nil {
						return err
					}
					said = fmt.Sprintf("Service %q of project %q is %s.\n", v.Name, project, strings.ToLower(v.status()))
				}
				text.WriteString(said)
				shown = append(shown, v)
			}
			return f.term.show(view{data: shown, text: text.String()})
		},
	}
	projectFlag(f, c, &project, "service")
	c.Flags().StringVarP(&file, "file", "f", "", "`file` with descriptors; - is standard input")
	waitFlag(c, &wait)
	return c
}

// readDescriptors reads and checks all descriptors of a file.
func readDescriptors(file string, in io.Reader) ([]arm.ServiceDescriptor, error) {
	if file == "" {
		return nil, usagef("which descriptor? say so with -f FILE, or -f - for standard input")
	}
	raw, err := readLimited(file, in)
	if err != nil {
		return nil, err
	}
	docs, err := descriptor.Split(raw)
	if err != nil {
		return nil, err
	}
	var all []arm.ServiceDescriptor
	for i, doc := range docs {
		d, err := descriptor.Parse(doc)
		if err != nil && len(docs) > 1 {
			return nil, fmt.Errorf("document %d: %w", i+1, err)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, d)
	}
	return all, nil
}

// waitService waits until what a service was last told is so, or has failed.
func waitService(ctx context.Context, f *factory, project, name string) (v serviceShown, err error) {
	cp, err := f.connect()
	if err != nil {
		return v, err
	}
	defer f.term.working("waiting for service " + name)()
	err = cp.api.FollowService(ctx, project, name, func(raw json.RawMessage) (bool, error) {
		v = serviceShown{}
		if err := document.Unmarshal(raw, &v); err != nil {
			return false, core.Errorf(core.CodeInternal, "the service cannot be read: its JSON has another shape than expected")
		}
		f.term.progress = fmt.Sprintf("service %q is %s", name, v.status())
		if d := v.detail(); d != "" {
			f.term.progress += ": " + d
		}
		if v.State != string(core.StateSucceeded) && !core.State(v.State).Terminal() {
			return false, nil
		}
		switch v.status() {
		case "Ready":
			return !v.Paused, nil
		case "Paused":
			return v.Paused, nil
		case "Failed", "Canceled", "NotDeployed":
			return true, fmt.Errorf("service %q is %s: %s", name, v.status(), v.detail())
		}
		return false, nil
	})
	if err == nil {
		f.term.progress = ""
	}
	return v, err
}

func servicesGet(f *factory) *cobra.Command {
	var project string
	var wait bool
	c := &cobra.Command{
		Use: "get NAME", Aliases: []string{"show"}, Short: "Show how a service stands", Args: cobra.ExactArgs(1),
		Long: `Shows a service and how it stands. While it waits for something of the cloud, it says so in the words of the cloud
provider.`,
		RunE: func(c *cobra.Command, args []string) error {
			var v serviceShown
			var err error
			if wait {
				v, err = waitService(c.Context(), f, project, args[0])
			} else {
				err = callProjectAPI(c.Context(), f, http.MethodGet, servicePath(project, args[0]), nil, nil, &v)
			}
			if err != nil {
				return err
			}
			storage := ""
			if v.Status != nil {
				storage = storageText(v.Status.ObjectStorage, "object storage")
			}
			return f.term.show(view{data: v, text: fields("Service", v.Name, "Project", v.Project, "Image", v.Spec.Image, "Status", v.status(),
				"Detail", v.detail(), "Instances", v.instances(), "Object storage", storage, "Generation", strconv.FormatInt(v.Generation, 10))})
		},
	}
	projectFlag(f, c, &project, "service")
	waitFlag(c, &wait)
	return c
}

func servicesList(f *factory) *cobra.Command {
	var project string
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the services of a project", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			var list arm.Page[serviceShown]
			if err := callProjectAPI(c.Context(), f, http.MethodGet, "/services/"+project, nil, nil, &list); err != nil {
				return err
			}
			t := newTable("SERVICE", "STATUS", "READY", "GENERATION", "IMAGE", "DETAIL")
			for _, v := range list.Value {
				t.add(v.Name, v.status(), v.instances(), strconv.FormatInt(v.Generation, 10), v.Spec.Image, v.detail())
			}
			return showList(f.term, list.Value, t, "The project has no services: radial services apply makes one.")
		},
	}
	projectFlag(f, c, &project, "service")
	return c
}

func servicesDelete(f *factory) *cobra.Command {
	var project string
	var yes, wait bool
	c := &cobra.Command{
		Use: "delete NAME", Aliases: []string{"rm"}, Short: "Delete a service; what it has in the cloud stays", Args: cobra.ExactArgs(1),
		Long: `Deletes a service and what runs for it. Its bucket stays in the cloud account, with all that is in it, and so does the
Secret with its credential: a service of the same name finds them again.`,
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.term.confirm(yes, "Delete service "+args[0]+" of project "+project+"?"); err != nil {
				return err
			}
			var going arm.PendingDeletion
			if err := callProjectAPI(c.Context(), f, http.MethodDelete, servicePath(project, args[0]), nil, nil, &going); err != nil {
				return err
			}
			if going.Operation != "" && !wait {
				return f.term.done(going, "Service %q of project %q is being deleted.", args[0], project)
			}
			if going.Operation != "" {
				cp, err := f.connect()
				if err != nil {
					return err
				}
				stop := f.term.working("waiting for the end of service " + args[0])
				err = cp.api.FollowService(c.Context(), project, args[0], func(raw json.RawMessage) (bool, error) {
					var v serviceShown
					_ = json.Unmarshal(raw, &v)
					if v.State == string(core.StateFailed) || v.State == string(core.StateCanceled) {
						return true, fmt.Errorf("service %q could not be deleted: %s", args[0], v.Error)
					}
					return false, nil
				})
				stop()
				if !core.IsCode(err, core.CodeNotFound) {
					return err
				}
			}
			return f.term.done(map[string]string{"deleted": args[0]}, "Service %q of project %q is deleted.", args[0], project)
		},
	}
	projectFlag(f, c, &project, "service")
	confirmFlag(c, &yes)
	c.Flags().BoolVar(&wait, "wait", false, "wait until it is gone")
	return c
}

func servicesChange(f *factory, verb, short, said string) *cobra.Command {
	var project string
	var wait bool
	c := &cobra.Command{
		Use: verb + " NAME", Short: short, Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			var v serviceShown
			if err := callProjectAPI(c.Context(), f, http.MethodPost, servicePath(project, args[0])+"/"+verb, nil, nil, &v); err != nil {
				return err
			}
			if wait {
				v, err := waitService(c.Context(), f, project, args[0])
				if err != nil {
					return err
				}
				return f.term.done(v, "Service %q of project %q is %s.", v.Name, project, strings.ToLower(v.status()))
			}
			return f.term.done(v, "Service %q of project %q is %s.", v.Name, project, said)
		},
	}
	projectFlag(f, c, &project, "service")
	waitFlag(c, &wait)
	return c
}
