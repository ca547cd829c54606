package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/oci"
)

// initialised is what init did.
type initialised struct {
	Cluster string          `json:"cluster"`
	Server  string          `json:"server"`
	Objects []setup.Applied `json:"objects"`
	Chart   setup.Chart     `json:"chart"`
	setup.Made

	needsRegistry bool
}

// initOptions are the flags of radial init.
type initOptions struct {
	cluster                kubernetesFlags
	recipesDir, registry   string
	skipRecipes, plainHTTP bool
}

func initCommand(f *factory) *cobra.Command {
	var o initOptions
	c := &cobra.Command{
		Use: "init", Short: "Prepare a cluster and a control plane for each other", Args: cobra.NoArgs,
		Long: `Prepares a cluster (--kubeconfig and --kube-context): installs Radial's kinds, admission
policy, ServiceAccounts and grants by server-side apply. Prepares the control plane: makes the default
group and environment, and registers the local recipes there. What the Helm chart has installed is left as it is.

The recipes' templates are pushed to --recipe-registry, with the credentials that Docker keeps for you. A
control plane in developer mode can also read them from a folder on its own machine (--recipes-dir).

Running it again changes nothing that is as it should be, and no recipe that somebody registered.`,
		RunE: func(c *cobra.Command, _ []string) error {
			return runInit(c.Context(), f, o)
		},
	}
	o.cluster.add(c)
	c.Flags().StringVar(&o.recipesDir, "recipes-dir", "",
		"folder for the local recipes' templates (recipes/ in the state directory unless set)")
	c.Flags().StringVar(&o.registry, "recipe-registry", "",
		"push the local recipes' templates below this HOST/REPOSITORY and register them from there")
	c.Flags().BoolVar(&o.plainHTTP, "plain-http", false, "speak to that registry without TLS")
	c.Flags().BoolVar(&o.skipRecipes, "skip-recipes", false, "register no recipes")
	return c
}

func runInit(ctx context.Context, f *factory, o initOptions) error {
	if o.registry != "" && (o.skipRecipes || o.recipesDir != "") {
		return usagef("--recipe-registry says where the recipes go: leave out --recipes-dir and --skip-recipes")
	}
	cp, err := f.connect()
	if core.IsCode(err, core.CodeUnavailable) {
		return fmt.Errorf("%w. For a control plane in the cluster, first run helm install and the radial login that it prints "+
			"(docs/operate.md)", err)
	}
	if err != nil {
		return err
	}
	cfg, err := o.cluster.config("prepare")
	if err != nil {
		return err
	}
	done := initialised{Cluster: cfg.Host, Server: cp.api.URL()}
	if done.Chart, done.Objects, err = setup.Prepare(ctx, cfg); err != nil {
		return err
	}
	var local []setup.Registration
	switch {
	case o.skipRecipes:
	case o.registry != "":
		stop := f.term.working("publishing the local recipes")
		local, err = setup.PublishRecipes(ctx, oci.NewPublisher(nil), o.registry, o.plainHTTP)
		stop()
		if err != nil {
			return err
		}
	case o.recipesDir == "" && strings.HasPrefix(cp.api.URL(), "https:"): // Developer mode is plain HTTP.
		done.needsRegistry = true
	default:
		if o.recipesDir, err = makeRecipesDir(f, o.recipesDir); err != nil {
			return err
		}
		if local, err = setup.WriteRecipes(o.recipesDir); err != nil {
			return err
		}
	}
	if done.Made, err = setup.Defaults(ctx, cp.api, local); err != nil {
		return err
	}
	return f.term.show(view{data: done, text: done.text()})
}

// makeRecipesDir is where init writes templates to.
func makeRecipesDir(f *factory, asked string) (string, error) {
	if asked == "" {
		dir, _, err := f.stateDir()
		if err != nil {
			return "", err
		}
		asked = filepath.Join(dir, "recipes")
	}
	path, err := filepath.Abs(asked)
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(path, 0o755); err != nil {
		return "", fmt.Errorf("cannot write recipes: %w: choose another folder with --recipes-dir", err)
	}
	return path, nil
}

func (d initialised) text() string {
	var b strings.Builder
	counts := map[string]int{}
	fmt.Fprintf(&b, "Cluster %s:\n", d.Cluster)
	for _, o := range d.Objects {
		counts[o.Result]++
		if o.Result != "unchanged" {
			fmt.Fprintf(&b, "  %s %s %s\n", o.Kind, o.Name, o.Result)
		}
	}
	if n := counts["unchanged"]; n > 0 {
		fmt.Fprintf(&b, "  %s unchanged\n", count(n, "object"))
	}
	fmt.Fprintf(&b, "Control plane %s:\n  group %s %s\n  environment %s %s\n", d.Server, setup.DefaultName, was(d.Group),
		setup.DefaultName, was(d.Environment))
	for _, r := range d.Recipes {
		fmt.Fprintf(&b, "  recipe %s for %s registered\n", r.Name, r.ResourceType)
	}
	if d.needsRegistry {
		b.WriteString("  no recipes added, because this control plane reads no files: " +
			"add them with radial init --recipe-registry HOST/REPOSITORY\n")
	} else if len(d.Recipes) == 0 {
		b.WriteString("  recipes as before\n")
	}
	if d.Chart.Controller {
		fmt.Fprintf(&b, "\nHelm release %s in namespace %s runs the controller.\nNext: "+
			"annotate a Deployment or apply a Recipe (docs/getting-started.md).\n",
			d.Chart.Release, d.Chart.Namespace)
		return b.String()
	}
	fmt.Fprintf(&b, "\nNext: run the controller against both, as ServiceAccount %s/%s (docs/getting-started.md):\n  "+
		"radial-controller --kubeconfig FILE --server %s\n",
		d.Chart.Namespace, installation.ControllerAccount, cmp.Or(d.Server, "URL"))
	fmt.Fprintf(&b, "Or let the chart run it, as release %s in that namespace, and then run radial init again (docs/operate.md).\n",
		d.Chart.Release)
	return b.String()
}

func was(created bool) string {
	if created {
		return "created"
	}
	return "as before"
}
