package bicep

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/input"
	"github.com/radial-project/radial/internal/cli/templatefile"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
	"github.com/radial-project/radial/internal/engine/bicep/workspace"
	"github.com/radial-project/radial/internal/engine/oci"
)

func bicepRestore(f *cmdutil.Factory) *cobra.Command {
	o := compileOptions{lock: workspace.LockAdd}
	var force bool
	c := &cobra.Command{
		Use: "restore FILE...", Short: "Download and pin the modules and extensions that files use", Args: cobra.MinimumNArgs(1),
		Long: `Download the modules and extensions that the files refer to, and pin their digests in
bicep.lock.json. Later compilations use those digests, even if a tag has moved, and work offline.

The command uses your Docker credentials (see docker login and DOCKER_CONFIG).`,
		RunE: func(c *cobra.Command, files []string) error {
			if force && f.Locked {
				return exit.Usagef("--force and --locked cannot be used together")
			}
			if force {
				o.lock = workspace.LockUpdate
			}
			all, err := o.compile(c.Context(), f, files)
			if err != nil {
				return err
			}
			return showRestored(f.Term, all)
		},
	}
	f.LockedFlag(c)
	c.Flags().BoolVar(&force, "force", false, "pin the digests that the tags have now")
	return c
}

// showRestored lists the artifacts of a compilation. Errors in the files matter only if something could not be read.
func showRestored(term *ui.Terminal, all compilation) error {
	var restored []workspace.Artifact
	t := ui.NewTable("REFERENCE", "DIGEST")
	for _, result := range all.results {
		if result.Incomplete {
			fmt.Fprint(term.Err, all.findings.Errors().Text())
			return errors.New("not everything could be restored")
		}
		for _, a := range result.Artifacts {
			if !slices.Contains(restored, a) {
				restored = append(restored, a)
				t.Add(a.Reference, a.Digest)
			}
		}
	}
	return ui.ShowList(term, restored, t, "The files use nothing from a registry.")
}

// publishOptions are the flags of radial bicep publish and publish-extension.
type publishOptions struct {
	target           string
	force, plainHTTP bool
}

func (o *publishOptions) addFlags(c *cobra.Command, target string) {
	c.Flags().StringVar(&o.target, "target", "", "destination, as "+target)
	c.Flags().BoolVar(&o.plainHTTP, "plain-http", false, "connect to the registry without TLS")
	c.Flags().BoolVar(&o.force, "force", false, "overwrite a target that has different content")
	cmdutil.RequireFlags(c, "target")
}

// pushFunc is a method of [oci.Publisher].
type pushFunc func(ctx context.Context, r oci.Reference, content []byte, force bool) (digest string, err error)

// publish pushes content that was made from file, whose configuration defines the aliases of the target.
func (o *publishOptions) publish(ctx context.Context, f *cmdutil.Factory, file string, content []byte, push pushFunc) error {
	f.Term.Progress = "the upload did not finish"
	options := templatefile.BicepOptions(ctx, f)
	target, err := workspace.ExpandTarget(ctx, file, o.target, options)
	if err != nil {
		return exit.Usagef("--target: %w", err)
	}
	digest, err := workspace.Contact(target, options.PlainHTTP, func(r oci.Reference) (string, error) {
		r.PlainHTTP = r.PlainHTTP || o.plainHTTP
		return push(ctx, r, content, o.force)
	})
	if err != nil {
		return err
	}
	return f.Term.ShowResult(templatefile.PublishResult{Target: target, Digest: digest}, "Published to %s, digest %s.", target, digest)
}

func bicepPublish(f *cmdutil.Factory) *cobra.Command {
	var o publishOptions
	c := &cobra.Command{
		Use: "publish FILE --target br:HOST/REPOSITORY:TAG", Short: "Push a module to a registry", Args: cobra.ExactArgs(1),
		Long: `Compile a .bicep file, or read an ARM JSON template, and push it to an OCI registry with your Docker
credentials. The result can be used as a module and as a recipe.`,
		Example: "  radial bicep publish web.bicep --target br:registry.example.com/modules/web:1.0",
		RunE: func(c *cobra.Command, args []string) error {
			template, err := templatefile.ToPublish(c.Context(), f, args[0])
			if err != nil {
				return err
			}
			return o.publish(c.Context(), f, args[0], template, oci.NewPublisher(nil).Publish)
		},
	}
	o.addFlags(c, "br:HOST/REPOSITORY:TAG or br/ALIAS:REPOSITORY:TAG")
	f.LockedFlag(c)
	return c
}

func bicepPublishExtension(f *cmdutil.Factory) *cobra.Command {
	var o publishOptions
	c := &cobra.Command{
		Use: "publish-extension FILE --target TARGET", Short: "Publish the resource types of an extension", Args: cobra.ExactArgs(1),
		Long: `Pack an index.json of Bicep types with the files that it refers to, and push it to an OCI registry
or write it to an archive. Name the result under "extensions" in bicepconfig.json. FILE may also be
a YAML manifest of resource types, from which the Bicep types are generated.`,
		Example: `  radial bicep publish-extension types/index.json --target br:registry.example.com/extensions/files:1.0
  radial bicep publish-extension types/index.json --target files.tgz`,
		RunE: func(c *cobra.Command, args []string) error {
			archive, err := templatefile.TypesToPublish(args[0])
			if err != nil {
				return input.InvalidFile(args[0], err)
			}
			if strings.Contains(o.target, ":") {
				return o.publish(c.Context(), f, args[0], archive, oci.NewPublisher(nil).PublishExtension)
			}
			return o.writeExtension(f.Term, archive)
		},
	}
	o.addFlags(c, "br:HOST/REPOSITORY:TAG or the path of an archive")
	return c
}

func (o *publishOptions) writeExtension(term *ui.Terminal, archive []byte) error {
	content, err := typeindex.Package(archive)
	if err != nil {
		return err
	}
	if _, err := os.Stat(o.target); err == nil && !o.force && !hasContent(o.target, content) {
		return fmt.Errorf("%s exists and has different content: overwrite it with --force", o.target)
	}
	if err := os.WriteFile(o.target, content, 0o644); err != nil {
		return fmt.Errorf("cannot write the extension: %w", err)
	}
	return term.ShowResult(templatefile.PublishResult{Target: o.target, Digest: digest.FromBytes(content).String()}, "Wrote %s.", o.target)
}
