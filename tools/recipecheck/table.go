package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
)

// printTable prints a row for each product, and one more for each further image. A step that has not run has a dash.
func printTable(out io.Writer, trials []*trial) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprint(w, "PRODUCT\t")
	for _, step := range steps {
		fmt.Fprint(w, strings.ToUpper(step.name), "\t")
	}
	fmt.Fprintln(w, "IMAGE")

	for _, t := range trials {
		fmt.Fprint(w, t.name, "\t")
		for _, r := range t.results {
			fmt.Fprint(w, r, "\t")
		}
		fmt.Fprint(w, strings.Repeat("-\t", len(steps)-len(t.results)))

		var images []string
		for _, image := range slices.Sorted(maps.Keys(t.digests)) {
			name, _, _ := strings.Cut(image, "@")
			for _, digest := range t.digests[image] {
				images = append(images, name+"@"+digest)
			}
		}
		fmt.Fprintln(w, strings.Join(images, "\n"+strings.Repeat("\t", len(steps)+1)))
	}
	return w.Flush()
}
