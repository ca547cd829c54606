package recipe

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/dev"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/input"
	"github.com/radial-project/radial/internal/cli/kube"
	"github.com/radial-project/radial/internal/cli/recipetest"
	"github.com/radial-project/radial/internal/cli/templatefile"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe/terraform"
)

// recipeTestOptions are the flags of radial recipe test.
type recipeTestOptions struct {
	kubernetes              cmdutil.KubernetesFlags
	cluster, update, strict bool
	run                     string
	wait                    time.Duration
	terraform               terraform.Options
	passEnv, values         []string
}

func recipeTest(f *cmdutil.Factory) *cobra.Command {
	var o recipeTestOptions
	c := &cobra.Command{
		Use: "test [PATH...]", Short: "Test recipes offline or on a cluster",
		Long: `Run the test files NAME.test.yaml at or below each PATH, or below the current directory.

By default, no cluster or server is needed: templates are evaluated and modules are planned. With
--cluster, each case is deployed, run again, upgraded and deleted in a temporary namespace of the
development cluster. Another cluster is used only if you pass --kubeconfig or --kube-context.

The exit code is 1 if a case fails, and 2 if a test file is invalid or no case is selected.`,
		Example: `  radial recipe test
  radial recipe test redis.test.yaml --run defaults --update
  radial recipe test recipes/ --cluster -o json`,
		RunE: func(c *cobra.Command, paths []string) error {
			if c.Flags().Changed("environment") || c.Flags().Changed("group") {
				return exit.Usagef("--environment and --group do not apply to tests: set the context in the test file")
			}
			return o.test(c.Context(), f, paths)
		},
	}
	o.kubernetes.Add(f, c)
	f.LockedFlag(c)
	c.Flags().Lookup("kubeconfig").Usage = "with --cluster, path to the kubeconfig file (default: that of the development cluster)"
	c.Flags().BoolVar(&o.cluster, "cluster", false, "deploy the cases to the development cluster")
	c.Flags().BoolVar(&o.update, "update", false, "write the snapshots instead of comparing them")
	c.Flags().BoolVar(&o.strict, "strict", false, "also exit with 1 if a step is skipped")
	c.Flags().StringVar(&o.run, "run", "", "run only the cases whose names match this regular `expression`")
	c.Flags().DurationVar(&o.wait, "wait", 5*time.Minute, "with --cluster, how long to wait for each object and each seed or verify step")
	c.Flags().StringVar(&o.terraform.Program, "terraform-program", "",
		"`binary` that runs modules (default: $RADIAL_TERRAFORM_PROGRAM or tofu)")
	c.Flags().StringVar(&o.terraform.Mirror, "terraform-mirror", "",
		"`directory` to install providers from (default: $RADIAL_TERRAFORM_MIRROR or their registries)")
	c.Flags().StringSliceVar(&o.passEnv, "pass-env", nil, "`names` of environment variables to pass to modules, such as cloud credentials")
	valuesFlag(c, &o.values, "values `file` below the values of every case of a Helm chart (may be repeated)")
	return c
}

func (o recipeTestOptions) test(ctx context.Context, f *cmdutil.Factory, paths []string) error {
	f.Term.Progress = "the remaining cases did not run"
	match, err := regexp.Compile(o.run)
	switch {
	case err != nil:
		return exit.Usagef("invalid --run: %w", err)
	case o.cluster && o.update:
		return exit.Usagef("--update cannot be used with --cluster: snapshots are taken offline")
	case !o.cluster && o.kubernetes != cmdutil.KubernetesFlags{}:
		return exit.Usagef("--kubeconfig and --kube-context require --cluster")
	case o.wait <= 0:
		return exit.Usagef("--wait must be positive")
	}
	files, err := readRecipeTests(f, paths)
	if err != nil {
		return exit.Usagef("%w", err)
	}
	if err := o.addValues(files, f.Term.In); err != nil {
		return err
	}
	options, err := o.runOptions(ctx, f)
	if err != nil {
		return err
	}
	options.Match = match
	report := recipetest.Run(ctx, files, options)
	if len(report.Cases) == 0 && ctx.Err() == nil {
		return exit.Usagef("no case matches --run %q", o.run)
	}
	switch err := f.Term.Show(ui.View{Data: report, Text: report.Text()}); {
	case err != nil:
		return err
	case ctx.Err() != nil:
		return ctx.Err()
	case report.Failed > 0:
		return fmt.Errorf("%s failed", ui.Pluralize(report.Failed, "case"))
	case o.strict && report.SkippedSteps > 0:
		return fmt.Errorf("%s could not run (--strict)", ui.Pluralize(report.SkippedSteps, "step"))
	}
	return nil
}

// addValues adds the files of --values to the tests of charts.
func (o recipeTestOptions) addValues(files []*recipetest.File, in io.Reader) error {
	values, err := input.ValuesFiles(o.values, in)
	used := len(o.values) == 0
	for _, file := range files {
		used = file.AddValues(values) || used
	}
	if err == nil && !used {
		return exit.Usagef("--values is for Helm charts, and no test file is for one")
	}
	return err
}

// runOptions completes the flags from the environment, and connects to the cluster.
func (o recipeTestOptions) runOptions(ctx context.Context, f *cmdutil.Factory) (recipetest.Options, error) {
	o.terraform.Program = cmp.Or(o.terraform.Program, f.Getenv("RADIAL_TERRAFORM_PROGRAM"))
	o.terraform.Mirror = cmp.Or(o.terraform.Mirror, f.Getenv("RADIAL_TERRAFORM_MIRROR"))
	options := recipetest.Options{
		Fetcher:   oci.New(oci.Options{AllowFiles: true, DockerLogin: true, CompileBicep: templatefile.BicepOptions(ctx, f).Template}),
		Terraform: o.terraform, Env: map[string]string{}, Update: o.update, Progress: func(string) {},
	}
	if _, err := os.Stat(o.terraform.Mirror); err != nil && o.terraform.Mirror != "" {
		return options, exit.Usagef("--terraform-mirror cannot be read: %w", err)
	}
	for _, name := range o.passEnv {
		if options.Env[name] = f.Getenv(name); options.Env[name] == "" {
			name, _, _ = strings.Cut(name, "=")
			return options, exit.Usagef("--pass-env takes the names of variables that are set: export %s and pass only its name", name)
		}
	}
	if !o.cluster {
		return options, nil
	}
	clients, err := o.clusterClients(f)
	if err == nil {
		options.Cluster, err = recipetest.Connect(ctx, clients, o.wait)
	}
	options.Progress = f.Term.PrintLine
	return options, err
}

// clusterClients never falls back to the current kubeconfig context, which may be a production cluster.
func (o recipeTestOptions) clusterClients(f *cmdutil.Factory) (*kube.Clients, error) {
	k := o.kubernetes
	if k == (cmdutil.KubernetesFlags{}) {
		dir, _, err := f.StateDir()
		if err != nil {
			return nil, err
		}
		k.Kubeconfig = dev.Dir(dir).Kubeconfig()
		if _, err := os.Stat(k.Kubeconfig); err != nil {
			return nil, core.Errorf(core.CodeUnavailable,
				"no development cluster in %s: start one with radial dev start --detach, or select a cluster with --kubeconfig", dir)
		}
	}
	return k.Clients("test in")
}

func readRecipeTests(f *cmdutil.Factory, paths []string) (files []*recipetest.File, _ error) {
	if len(paths) == 0 {
		paths = []string{"."}
	}
	for _, path := range paths {
		names, err := recipetest.Find(path)
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			raw, err := input.File(name, f.Term.In)
			if err != nil {
				return nil, err
			}
			file, err := recipetest.Parse(name, raw)
			if err != nil {
				return nil, input.InvalidFile(name, err)
			}
			files = append(files, file)
		}
	}
	return files, nil
}
