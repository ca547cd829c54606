package recipesource

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/engine/oci"
)

// Bundled has the flags that say from where the control plane reads the bundled recipes.
type Bundled struct {
	Dir, Registry string
	plainHTTP     bool
}

// AddFlags adds --recipes-dir, --recipe-registry and --plain-http.
func (s *Bundled) AddFlags(c *cobra.Command) {
	c.Flags().StringVar(&s.Dir, "recipes-dir", "", "directory for the local recipes' templates (default: recipes/ in the state directory)")
	c.Flags().StringVar(&s.Registry, "recipe-registry", "", "HOST/REPOSITORY to push the local recipes' templates to and register them from")
	c.Flags().BoolVar(&s.plainHTTP, "plain-http", false, "connect to the recipe registry without TLS")
}

// FromServer reports whether the flags select the templates that the control plane has itself. Developer mode, which is plain HTTP,
// reads files instead.
func (s *Bundled) FromServer(cp *cmdutil.ControlPlane) bool {
	return s.Registry == "" && s.Dir == "" && strings.HasPrefix(cp.API.URL(), "https:")
}

// Registrations publishes or writes the templates of the bundled recipes, and returns their registrations.
func (s *Bundled) Registrations(ctx context.Context, f *cmdutil.Factory, cp *cmdutil.ControlPlane) ([]setup.Registration, error) {
	if s.FromServer(cp) {
		return setup.ServedRecipes(ctx, cp.API)
	}
	if s.Registry != "" {
		defer f.Term.StartSpinner("publishing the local recipes")()
		return setup.PublishRecipes(ctx, oci.NewPublisher(nil), s.Registry, s.plainHTTP)
	}
	dir, err := makeRecipesDir(f, s.Dir)
	if err != nil {
		return nil, err
	}
	return setup.WriteRecipes(dir)
}

// makeRecipesDir creates the directory for the recipe templates and returns its absolute path.
func makeRecipesDir(f *cmdutil.Factory, requested string) (string, error) {
	if requested == "" {
		dir, _, err := f.StateDir()
		if err != nil {
			return "", err
		}
		requested = filepath.Join(dir, "recipes")
	}
	path, err := filepath.Abs(requested)
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(path, 0o755); err != nil {
		return "", fmt.Errorf("cannot write recipes: %w: choose another directory with --recipes-dir", err)
	}
	return path, nil
}
