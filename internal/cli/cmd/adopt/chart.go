package adopt

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/cli/adopt"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/platform/atomicfile"
	"github.com/radial-project/radial/internal/text/document"
)

// readChartTemplates reads the templates of a chart and of its unpacked dependencies. It does not follow links in it.
func readChartTemplates(dir string) (adopt.Chart, error) {
	files := os.DirFS(dir)
	var metadata struct{ Name string }
	raw, err := fs.ReadFile(files, "Chart.yaml")
	if err == nil {
		err = new(document.KubernetesYAML).Unmarshal(raw, &metadata)
	}
	if err != nil {
		return adopt.Chart{}, exit.Usagef("--chart %s is not the directory of a Helm chart: %w", dir, err)
	}
	chart := adopt.Chart{Name: metadata.Name, Files: map[string]string{}, Metadata: map[string]string{}}
	return chart, fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		isTemplate := strings.HasPrefix(name, "templates/") || strings.HasPrefix(name, "charts/") && strings.Contains(name, "/templates/")
		switch base, ext := path.Base(name), path.Ext(name); {
		case err != nil || !entry.Type().IsRegular():
		case isTemplate && (ext == ".yaml" || ext == ".yml" || ext == ".tpl" || strings.HasPrefix(base, "_")):
			raw, err = fs.ReadFile(files, name)
			chart.Files[name] = string(raw)
		case base == "Chart.yaml" || base == "requirements.yaml":
			raw, err = fs.ReadFile(files, name)
			chart.Metadata[name] = string(raw)
		}
		return err
	})
}

// onlyRelease returns the Helm release of the selected workloads, or "" if they have none.
func onlyRelease(ns adopt.Namespace, o adopt.Options) (string, error) {
	releases := map[string]bool{}
	release := o.Release
	for _, w := range ns.Workloads {
		if o.Selects(w) && w.Release() != "" {
			release, releases[w.Release()] = w.Release(), true
		}
	}
	if len(releases) > 1 {
		return "", exit.Usagef("namespace %s has the Helm releases %s: select the chart's release with --release",
			ns.Name, strings.Join(slices.Sorted(maps.Keys(releases)), ", "))
	}
	return release, nil
}

// editChart adds the proposal to the chart's files, unless this is a dry run, and records the patch in the result.
func (o *adoptOptions) editChart(ctx context.Context, cluster *adoptCluster, result *adoptResult) error {
	chart, err := readChartTemplates(o.chart)
	if err == nil && o.Release != "" {
		chart.Sources, err = cluster.releaseSources(ctx, result.Namespace, o.Release)
	}
	if err != nil {
		return err
	}
	changed, problems := chart.Edit(result.Proposal)
	if result.Patch, result.Failures = chart.Diff(changed), problems; result.DryRun {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(changed)) {
		file, mode := filepath.Join(o.chart, filepath.FromSlash(name)), fs.FileMode(0o644)
		if info, err := os.Stat(file); err == nil {
			mode = info.Mode().Perm()
		}
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), atomicfile.Write(file, []byte(changed[name]), mode)); err != nil {
			result.Failures = append(result.Failures, fmt.Sprintf("cannot write %s: %v", file, err))
			continue
		}
		result.Changed++
	}
	return nil
}
