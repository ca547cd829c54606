package main

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	cdx "github.com/CycloneDX/cyclonedx-go"
	"github.com/google/uuid"
)

const lockFile = "web/package-lock.json"

// inventory collects the components of an SBOM, and what each one contains, by their references.
type inventory struct {
	components map[string]cdx.Component
	contains   map[string][]string
}

// add records a component as a part of parent.
func (in inventory) add(parent string, c cdx.Component) {
	c.BOMRef = cmp.Or(c.BOMRef, c.PackageURL)
	in.components[c.BOMRef] = c
	in.contains[parent] = append(in.contains[parent], c.BOMRef)
}

// writeSBOM writes a CycloneDX document that lists each program of each platform with its Go modules, and the
// production dependencies of the dashboard.
func (r *release) writeSBOM() error {
	root := cdx.Component{
		BOMRef: "radial", Type: cdx.ComponentTypeApplication, Name: "radial", Version: r.tag(),
		PackageURL: packageURL("golang", module, r.tag()), Licenses: &cdx.Licenses{{Expression: "Apache-2.0"}},
	}
	in := inventory{components: map[string]cdx.Component{}, contains: map[string][]string{}}
	dashboard := cdx.Component{BOMRef: "dashboard", Type: cdx.ComponentTypeApplication, Name: "radial-dashboard", Version: r.tag()}
	if err := in.addPackages(dashboard.BOMRef); err != nil {
		return fmt.Errorf("%s: %w", lockFile, err)
	}
	for _, platform := range r.platforms {
		if err := r.addPrograms(in, root.BOMRef, platform); err != nil {
			return err
		}
		in.add(platform+"/radial-server", dashboard)
	}
	var components []cdx.Component
	for _, ref := range slices.Sorted(maps.Keys(in.components)) {
		components = append(components, in.components[ref])
	}
	var dependencies []cdx.Dependency
	for _, ref := range slices.Sorted(maps.Keys(in.contains)) {
		parts := slices.Compact(slices.Sorted(slices.Values(in.contains[ref])))
		dependencies = append(dependencies, cdx.Dependency{Ref: ref, Dependencies: &parts})
	}
	bom := cdx.NewBOM()
	bom.Metadata = &cdx.Metadata{Timestamp: r.time.Format(time.RFC3339), Component: &root}
	bom.Components, bom.Dependencies = &components, &dependencies
	content, err := json.Marshal(bom)
	if err != nil {
		return err
	}
	bom.SerialNumber = uuid.NewSHA1(uuid.NameSpaceURL, content).URN() // A random number would differ in each run.
	return r.create("radial-"+r.version+".cdx.json", func(w io.Writer) error {
		return cdx.NewBOMEncoder(w, cdx.BOMFileFormatJSON).SetPretty(true).EncodeVersion(bom, cdx.SpecVersion1_6)
	})
}

func (r *release) addPrograms(in inventory, parent, platform string) error {
	programs, err := r.programsOf(platform)
	if err != nil {
		return err
	}
	for _, p := range programs {
		sum, err := checksum(p.path)
		if err != nil {
			return err
		}
		ref := platform + "/" + p.name
		in.add(parent, cdx.Component{
			BOMRef: ref, Type: cdx.ComponentTypeApplication, Name: p.name, Version: r.tag(),
			Hashes:     &[]cdx.Hash{{Algorithm: cdx.HashAlgoSHA256, Value: sum}},
			Properties: &[]cdx.Property{{Name: "radial:archive", Value: r.archiveName(platform)}},
		})
		in.add(ref, library("golang", "stdlib", strings.TrimPrefix(p.goVersion, "go")))
		for _, m := range p.modules {
			c := library("golang", m.Path, m.Version)
			if m.Sum != "" { // The sum of go.sum is not the hash of a file, so it is not among the component's hashes.
				c.Properties = &[]cdx.Property{{Name: "radial:go-sum", Value: m.Sum}}
			}
			in.add(ref, c)
		}
	}
	return nil
}

// addPackages adds the packages that npm installs without the development dependencies.
func (in inventory) addPackages(parent string) error {
	content, err := os.ReadFile(lockFile)
	if err != nil {
		return err
	}
	var lock struct {
		Packages map[string]struct {
			Version, License, Integrity string
			Dev                         bool
		}
	}
	if err := json.Unmarshal(content, &lock); err != nil {
		return err
	}
	const folder = "node_modules/"
	for path, p := range lock.Packages {
		i := strings.LastIndex(path, folder)
		if i < 0 || p.Dev {
			continue
		}
		c := library("npm", path[i+len(folder):], p.Version)
		if p.License != "" {
			c.Licenses = &cdx.Licenses{{Expression: p.License}}
		}
		if encoded, ok := strings.CutPrefix(p.Integrity, "sha512-"); ok {
			sum, err := base64.StdEncoding.DecodeString(encoded)
			if err != nil {
				return fmt.Errorf("invalid integrity of %s: %w", path, err)
			}
			c.Hashes = &[]cdx.Hash{{Algorithm: cdx.HashAlgoSHA512, Value: hex.EncodeToString(sum)}}
		}
		in.add(parent, c)
	}
	return nil
}

func library(ecosystem, name, version string) cdx.Component {
	return cdx.Component{Type: cdx.ComponentTypeLibrary, Name: name, Version: version, PackageURL: packageURL(ecosystem, name, version)}
}

// packageURL returns the identifier by which vulnerability scanners look up a package.
func packageURL(ecosystem, name, version string) string {
	escape := strings.NewReplacer("@", "%40", "+", "%2B", " ", "%20").Replace
	return "pkg:" + ecosystem + "/" + escape(name) + "@" + escape(version)
}
