package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/cli/dev"
	"github.com/radial-project/radial/internal/cli/recipetest"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe/terraform"
)

// recipeTestOptions are the flags of radial recipe test.
type recipeTestOptions struct {
	kubernetes              kubernetesFlags
	cluster, update, strict bool
	run                     string
	wait                    time.Duration
	terraform               terraform.Options
	passEnv                 []string
}

func recipeTest(f *factory) *cobra.Command {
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
				return usagef("--environment and --group do not apply to tests: set the context in the test file")
			}
			return o.test(c.Context(), f, paths)
		},
	}
	o.kubernetes.add(c)
	c.Flags().Lookup("kubeconfig").Usage = "with --cluster, path to the kubeconfig file (default: that of the development cluster)"
	c.Flags().BoolVar(&o.cluster, "cluster", false, "deploy the cases to the development cluster")
	c.Flags().BoolVar(&o.update, "update", false, "write the snapshots instead of comparing them")
	c.Flags().BoolVar(&o.strict, "strict", false, "also exit with 1 if a step is skipped")
	c.Flags().StringVar(&o.run, "run", "", "run only the cases whose names match this regular `expression`")
	c.Flags().DurationVar(&o.wait, "wait", 5*time.Minute, "with --cluster, how long to wait for each object and each seed or verify step")
	c.Flags().StringVar(&o.terraform.Program, "terraform-program", "",
		"`program` that runs modules (default: $RADIAL_TERRAFORM_PROGRAM or tofu)")
	c.Flags().StringVar(&o.terraform.Mirror, "terraform-mirror", "",
		"`directory` to install providers from (default: $RADIAL_TERRAFORM_MIRROR or their registries)")
	c.Flags().StringSliceVar(&o.passEnv, "pass-env", nil, "`names` of environment variables to pass to modules, such as cloud credentials")
	return c
}

func (o recipeTestOptions) test(ctx context.Context, f *factory, paths []string) error {
	f.term.progress = "the remaining cases did not run"
	match, err := regexp.Compile(o.run)
	switch {
	case err != nil:
		return usagef("invalid --run: %w", err)
	case o.cluster && o.update:
		return usagef("--update cannot be used with --cluster: snapshots are taken offline")
	case !o.cluster && o.kubernetes != kubernetesFlags{}:
		return usagef("--kubeconfig and --kube-context require --cluster")
	case o.wait <= 0:
		return usagef("--wait must be positive")
	}
	files, err := readRecipeTests(f, paths)
	if err != nil {
		return usageError{err}
	}
	options, err := o.runOptions(ctx, f)
	if err != nil {
		return err
	}
	options.Match = match
	report := recipetest.Run(ctx, files, options)
	if len(report.Cases) == 0 && ctx.Err() == nil {
		return usagef("no case matches --run %q", o.run)
	}
	switch err := f.term.show(view{data: report, text: report.Text()}); {
	case err != nil:
		return err
	case ctx.Err() != nil:
		return ctx.Err()
	case report.Failed > 0:
		return fmt.Errorf("%s failed", pluralize(report.Failed, "case"))
	case o.strict && report.SkippedSteps > 0:
		return fmt.Errorf("%s could not run (--strict)", pluralize(report.SkippedSteps, "step"))
	}
	return nil
}

// runOptions completes the flags from the environment, and connects to the cluster.
func (o recipeTestOptions) runOptions(ctx context.Context, f *factory) (recipetest.Options, error) {
	o.terraform.Program = cmp.Or(o.terraform.Program, f.getenv("RADIAL_TERRAFORM_PROGRAM"))
	o.terraform.Mirror = cmp.Or(o.terraform.Mirror, f.getenv("RADIAL_TERRAFORM_MIRROR"))
	options := recipetest.Options{
		Fetcher:   oci.New(oci.Options{AllowFiles: true, DockerLogin: true, CompileBicep: f.bicepOptions(ctx).Template}),
		Terraform: o.terraform, Env: map[string]string{}, Update: o.update, Progress: func(string) {},
	}
	if _, err := os.Stat(o.terraform.Mirror); err != nil && o.terraform.Mirror != "" {
		return options, usagef("--terraform-mirror cannot be read: %w", err)
	}
	for _, name := range o.passEnv {
		if options.Env[name] = f.getenv(name); options.Env[name] == "" {
			name, _, _ = strings.Cut(name, "=")
			return options, usagef("--pass-env takes the names of variables that are set: export %s and pass only its name", name)
		}
	}
	if !o.cluster {
		return options, nil
	}
	config, err := o.clusterConfig(f)
	if err == nil {
		options.Cluster, err = recipetest.Connect(ctx, config, o.wait)
	}
	options.Progress = f.term.printLine
	return options, err
}

// clusterConfig never falls back to the current kubeconfig context, which may be a production cluster.
func (o recipeTestOptions) clusterConfig(f *factory) (*rest.Config, error) {
	k := o.kubernetes
	if k == (kubernetesFlags{}) {
		dir, _, err := f.stateDir()
		if err != nil {
			return nil, err
		}
		k.kubeconfig = dev.Dir(dir).Kubeconfig()
		if _, err := os.Stat(k.kubeconfig); err != nil {
			return nil, core.Errorf(core.CodeUnavailable,
				"no development cluster in %s: start one with radial dev start --detach, or select a cluster with --kubeconfig", dir)
		}
	}
	return k.config("test in")
}

func readRecipeTests(f *factory, paths []string) (files []*recipetest.File, _ error) {
	if len(paths) == 0 {
		paths = []string{"."}
	}
	for _, path := range paths {
		names, err := recipetest.Find(path)
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			raw, err := readFile(name, f.term.In)
			if err != nil {
				return nil, err
			}
			file, err := recipetest.Parse(name, raw)
			if err != nil {
				return nil, invalidFile(name, err)
			}
			files = append(files, file)
		}
	}
	return files, nil
}
