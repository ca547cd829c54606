package resourcetype

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/input"
	"github.com/radial-project/radial/internal/cli/scaffold"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/recipes"
)

// scaffoldFlags are the flags of the commands that write the files of a type.
type scaffoldFlags struct{ kind, folder string }

func (s *scaffoldFlags) add(f *cmdutil.Factory, c *cobra.Command) {
	c.Flags().StringVar(&s.kind, "template-kind", "bicep", "language of the recipe: bicep, terraform or, except for import, helm")
	f.CompleteFlag(c, "template-kind", cmdutil.OneOf("bicep", "helm", "terraform"))
	c.Flags().StringVar(&s.folder, "folder", "", "`directory` for the files (default: the type's name without its namespace)")
	c.ValidArgsFunction = f.CompleteArgs()
}

func (s *scaffoldFlags) options(resourceType string) (scaffold.Options, error) {
	o := scaffold.Options{Type: resourceType, Terraform: s.kind == "terraform", Helm: s.kind == "helm", Today: time.Now()}
	if !o.Terraform && !o.Helm && s.kind != "bicep" {
		return o, exit.Usagef("invalid value %q for --template-kind: use bicep, terraform or helm", s.kind)
	}
	if err := o.Check(); err != nil {
		return o, exit.Usagef("%w", err)
	}
	return o, nil
}

// write creates the files, and prints the commands that offer the type.
func (s *scaffoldFlags) write(f *cmdutil.Factory, o scaffold.Options, files scaffold.Scaffold) error {
	_, name, _ := strings.Cut(o.Type, "/")
	dir := cmp.Or(s.folder, name)
	path := func(name string) string { return shellWord(filepath.Join(dir, name)) }
	locks := ""
	for _, name := range files.Internal {
		locks += " --lock-parameter " + name
	}
	return writeFiles(f, dir, files, fmt.Sprintf("Edit the recipe, and then offer the type:\n  radial recipe test %s\n"+
		"  radial resource-type create -f %s\n  radial recipe register default --resource-type %s --template-path %s%s\n"+
		"Outside developer mode, add --publish HOST/REPOSITORY:TAG to the last command.\n",
		path(""), path(scaffold.ManifestFile), o.Type, path(o.Recipe()), locks))
}

// copyBundled copies a bundled recipe, and prints the commands that put the copy in its place. resourceType may be empty.
func (s *scaffoldFlags) copyBundled(f *cmdutil.Factory, name, resourceType string) error {
	if s.kind != "bicep" {
		return exit.Usagef("--from copies a recipe in Bicep: omit --template-kind")
	}
	files, err := scaffold.FromBundled(name)
	if err != nil {
		return exit.Usagef("%w", err)
	}

	var types []string
	for _, r := range slices.Concat(recipes.Local(), recipes.Optional()) {
		if r.Dir == name {
			types = append(types, r.Type)
		}
	}
	if resourceType != "" && !slices.ContainsFunc(types, func(t string) bool { return strings.EqualFold(t, resourceType) }) {
		return exit.Usagef("a copy of %s provisions %s: omit the type", name, strings.Join(types, " or "))
	}

	dir := cmp.Or(s.folder, name)
	current := types[max(0, slices.IndexFunc(types, func(t string) bool { return strings.HasPrefix(t, "Radius.") }))]
	return writeFiles(f, dir, files, fmt.Sprintf("Commit the copy before you change it, so that you can merge later versions into it.\n"+
		"Edit %[2]s, and then put it in the place of the registered recipe:\n"+
		"  radial recipe test %[1]s\n  radial recipe publish --file %[2]s --target HOST/REPOSITORY:TAG\n"+
		"  radial recipe rollout default --resource-type %[3]s --template-path HOST/REPOSITORY:TAG\n"+
		"In developer mode, you can roll out the file itself. See docs/guides/adapt-a-recipe.md.\n",
		shellWord(dir), shellWord(filepath.Join(dir, recipes.SourceFile)), cmp.Or(resourceType, current)))
}

// writeFiles creates the files, and prints them with the next steps.
func writeFiles(f *cmdutil.Factory, dir string, files scaffold.Scaffold, next string) error {
	written, err := files.Write(dir)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%w, so nothing was written: choose another directory with --folder", err)
	}
	if err != nil {
		return err
	}
	text := "Wrote " + strings.Join(written, ", ") + ".\n"
	for _, note := range files.Notes {
		text += "Note: " + note + "\n"
	}
	return f.Term.Show(ui.View{Data: map[string]any{"files": written, "notes": ui.OrEmpty(files.Notes)}, Text: text + "\n" + next})
}

// shellWord returns a path as one argument of a command.
func shellWord(path string) string {
	if strings.HasPrefix(path, "-") {
		path = "./" + path
	}
	if strings.Trim(strings.ToLower(path), "abcdefghijklmnopqrstuvwxyz0123456789./_-") == "" {
		return path
	}
	return "'" + strings.ReplaceAll(path, "'", `'\''`) + "'"
}

func typeInit(f *cmdutil.Factory) *cobra.Command {
	var flags scaffoldFlags
	var declared []string
	var from string
	c := &cobra.Command{
		Use: "init NAMESPACE/TYPE", Short: "Write a new type with a recipe and a test, or copy a bundled recipe",
		Args: func(c *cobra.Command, args []string) error {
			if from != "" && len(args) == 0 {
				return nil
			}
			return cobra.ExactArgs(1)(c, args)
		},
		Long: `Write the manifest of a new type, a recipe and a test into a folder. They work as they are: the recipe
stores the properties in a ConfigMap and generates a token. No file is overwritten, and no server is
needed.

With --from, write a copy of a bundled recipe with its test instead. The copy provisions the same type,
so you can omit that.`,
		Example: `  radial resource-type init Acme.Messaging/topics --property retentionDays=7 --property owner
  radial resource-type init Acme.Storage/buckets --template-kind terraform
  radial resource-type init --from redis --folder acme-cache`,
		RunE: func(_ *cobra.Command, args []string) error {
			if from != "" {
				return flags.copyBundled(f, strings.TrimPrefix(from, recipes.BuiltinPrefix), cmp.Or(args...))
			}

			o, err := flags.options(args[0])
			if err != nil {
				return err
			}
			var properties []scaffold.Property
			for _, one := range declared {
				name, value, hasDefault := strings.Cut(one, "=")
				p := scaffold.Property{Name: name}
				if hasDefault {
					if p.Default, err = input.JSONOrText(value); err != nil {
						return exit.Usagef("--property %s: %w", name, err)
					}
				}
				properties = append(properties, p)
			}
			files, err := scaffold.New(o, properties)
			if err != nil {
				return exit.Usagef("%w", err)
			}
			return flags.write(f, o, files)
		},
	}
	flags.add(f, c)
	c.Flags().StringArrayVar(&declared, "property", []string{"size=small"},
		"a property as name=default, or a required string as name (may be repeated)")
	f.CompleteFlag(c, "property", nil)
	c.Flags().StringVar(&from, "from", "", "copy the bundled recipe with this `name`, such as redis or postgresql")
	f.CompleteFlag(c, "from", cmdutil.OneOf(scaffold.BundledNames()...))
	c.MarkFlagsMutuallyExclusive("from", "property")
	return c
}

// crdFlags select a CustomResourceDefinition.
type crdFlags struct {
	kubernetes          cmdutil.KubernetesFlags
	file, name, version string
}

func typeImport(f *cmdutil.Factory) *cobra.Command {
	var flags scaffoldFlags
	var source crdFlags
	c := &cobra.Command{
		Use: "import NAMESPACE/TYPE", Short: "Derive a type with a recipe and a test from a CRD", Args: cobra.ExactArgs(1),
		Long: `Write a type whose properties are the fields of a custom resource, a recipe that creates that
resource, and a test. The CustomResourceDefinition comes from a file, or else from the cluster. The
command says what the type cannot express. It overwrites no file and registers nothing.`,
		Example: `  radial resource-type import Acme.Messaging/topics --crd kafkatopics.kafka.strimzi.io
  radial resource-type import Acme.Network/routes -f httproutes.yaml`,
		RunE: func(c *cobra.Command, args []string) error {
			o, err := flags.options(args[0])
			if err != nil {
				return err
			}
			if o.Helm {
				return exit.Usagef("a recipe for a CRD cannot be written as a Helm chart: use --template-kind bicep or terraform")
			}
			crd, err := source.read(c.Context(), f)
			if err != nil {
				return err
			}
			files, err := scaffold.FromCRD(o, crd, source.version)
			if err != nil {
				return exit.Usagef("cannot derive a type from %s: %w", crd.Metadata.Name, err)
			}
			files.Notes = append(files.Notes, fmt.Sprintf(
				"The server needs permissions for %s.%s (docs/guides/offer-a-type.md).", crd.Spec.Names.Plural, crd.Spec.Group))
			return flags.write(f, o, files)
		},
	}
	flags.add(f, c)
	source.kubernetes.Development = true
	source.kubernetes.Add(f, c)
	c.Flags().StringVarP(&source.file, "file", "f", "", "file with the definition, or - for standard input")
	c.Flags().StringVar(&source.name, "crd", "", "`name` of the definition in the cluster, or in a file that has several")
	c.Flags().StringVar(&source.version, "crd-version", "", "`version` of the custom resource (default: the one that is stored)")
	f.CompleteFlag(c, "crd", nil)
	f.CompleteFlag(c, "crd-version", nil)
	return c
}

func (s crdFlags) read(ctx context.Context, f *cmdutil.Factory) (scaffold.CRD, error) {
	if s.file == "" && s.name == "" {
		return scaffold.CRD{}, exit.Usagef("name a CustomResourceDefinition with --crd, or its file with --file")
	}
	if s.file == "" {
		raw, err := s.fetch(ctx, f)
		if err != nil {
			return scaffold.CRD{}, fmt.Errorf("cannot read the definition from the cluster (see kubectl get crds): %w", err)
		}
		return scaffold.ReadCRD(raw, "")
	}
	raw, err := input.File(s.file, f.Term.In)
	if err != nil {
		return scaffold.CRD{}, err
	}
	crd, err := scaffold.ReadCRD(raw, s.name)
	if err != nil {
		err = input.InvalidFile(s.file, err)
	}
	return crd, err
}

func (s crdFlags) fetch(ctx context.Context, f *cmdutil.Factory) ([]byte, error) {
	s.kubernetes.PreferDevelopmentCluster(f)
	clients, err := s.kubernetes.Clients("read from")
	if err != nil {
		return nil, err
	}
	dynamic, err := clients.Dynamic()
	if err != nil {
		return nil, err
	}
	definitions := schema.GroupVersionResource{Group: "apiextensions.k8s.io", Version: "v1", Resource: "customresourcedefinitions"}
	object, err := dynamic.Resource(definitions).Get(ctx, s.name, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	return object.MarshalJSON()
}
