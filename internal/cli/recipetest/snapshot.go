package recipetest

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/pmezard/go-difflib/difflib"

	"github.com/radial-project/radial/internal/platform/atomicfile"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/document"
)

// snapshot returns the outcome without its secrets and UIDs.
func (o outcome) snapshot() any {
	hide := func(any) any { return redact.Mark }
	all := o.declared()
	all["secrets"] = mapLeaves(o.Secrets, hide)
	for key, x := range o.Objects {
		fields := fieldsOf(fieldsOf(all["objects"])[key])
		delete(fieldsOf(fields["metadata"]), "uid")
		if isSecret(x) && fields["data"] != nil {
			fields["data"] = mapLeaves(fields["data"], hide)
		}
	}
	return o.mask(all)
}

// compareSnapshot compares the snapshot of a case with the stored one, or stores it if update is set. Storing also
// drops the snapshots of cases that no longer exist.
func (f *File) compareSnapshot(name string, got any, update bool) (written bool, err error) {
	path := testFileSuffix().ReplaceAllString(f.path, "") + ".snap.yaml"
	var content any
	raw, err := os.ReadFile(path)
	if err == nil {
		content, err = document.Read(raw, document.Options{})
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, document.ErrEmpty) {
		return false, fmt.Errorf("cannot read %s: %w; repair it, or delete it and run with --update", path, err)
	}
	if !update {
		return false, snapshotDifference(path, fieldsOf(content)[name], got)
	}
	all := map[string]any{}
	maps.Copy(all, fieldsOf(content))
	all[name] = got
	maps.DeleteFunc(all, func(name string, _ any) bool {
		return !slices.ContainsFunc(f.Cases, func(c testCase) bool { return c.Snapshot && c.Name == name })
	})
	if equal(all, content) {
		return false, nil
	}
	if raw, err = document.MarshalYAML(all); err != nil {
		return false, err
	}
	err = atomicfile.Write(path, append([]byte("# Written by radial recipe test --update.\n"), raw...), 0o644)
	return err == nil, err
}

func snapshotDifference(path string, want, got any) error {
	if want == nil {
		return fmt.Errorf("%s has no snapshot of this case: write it with --update", path)
	}
	a, errA := document.MarshalYAML(want)
	b, errB := document.MarshalYAML(got)
	diff, err := difflib.GetUnifiedDiffString(difflib.UnifiedDiff{
		A: difflib.SplitLines(string(a)), B: difflib.SplitLines(string(b)), FromFile: path, ToFile: "this run", Context: 3,
	})
	if err = cmp.Or(errA, errB, err); err != nil || diff == "" {
		return err
	}
	return fmt.Errorf("the result differs from the snapshot; if that is intended, run with --update\n%s", strings.TrimSpace(diff))
}
