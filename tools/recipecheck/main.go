// Command recipecheck runs the bundled databases in a cluster that has Radial, with the images that the cluster pulls. It writes to each,
// backs it up, restores it, rotates its password, deletes its pods and reads, and prints the results with the digests of the images.
//
// It works as a user does, with radial and kubectl. Run it with make test-recipes; see docs/operate/test-recipes.md.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"slices"
	"syscall"
)

func main() {
	radial := flag.String("radial", "radial", "`path` of the command line")
	kubeContext := flag.String("context", "", "`name` of the cluster's context in the kubeconfig")
	namespace := flag.String("namespace", "", "`name` of the new namespace and environment (default radial-recipe-test)")
	names := flag.String("products", "", "`names` of the products, separated by commas or spaces (default: all)")
	settings := flag.String("settings", "", "YAML `file` with the template and the parameters of some products")
	flag.Parse()

	log.SetFlags(log.Ltime)
	s := &site{radialPath: *radial, context: *kubeContext, name: cmp.Or(*namespace, "radial-recipe-test")}
	if err := run(s, *names, *settings); err != nil {
		fmt.Fprintln(os.Stderr, "Error:", err)
		os.Exit(1)
	}
}

func run(s *site, names, settingsFile string) error {
	if s.context == "" {
		return errors.New("name the cluster with -context")
	}
	selected, err := selectProducts(names, settingsFile)
	if err != nil {
		return err
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	if err := s.check(ctx); err != nil {
		return fmt.Errorf("nothing was created: %w", err)
	}

	err = s.create(ctx)
	if err == nil {
		err = testAll(ctx, s, selected)
	}
	if left := s.remove(context.WithoutCancel(ctx)); left != nil {
		err = errors.Join(err, fmt.Errorf("cannot remove all of %s (see docs/operate/test-recipes.md): %w", s.name, left))
	}
	return err
}

// testAll tests one product after another, also after a failure, and prints the table.
func testAll(ctx context.Context, s *site, selected []server) error {
	var trials []*trial
	for _, one := range selected {
		t := &trial{site: s, server: one}
		if ctx.Err() == nil {
			t.run(ctx)
		}
		trials = append(trials, t)
	}
	if err := printTable(os.Stdout, trials); err != nil {
		return err
	}

	if ctx.Err() != nil {
		return errors.New("the test was interrupted")
	}
	if failed := slices.DeleteFunc(slices.Clone(trials), (*trial).passed); len(failed) > 0 {
		return fmt.Errorf("%d of %d products have failed", len(failed), len(trials))
	}
	return nil
}
