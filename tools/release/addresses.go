package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

// These are the addresses that the files of the repository name. A release replaces them with its own.
const (
	sourceRegistry   = "ghcr.io/radial-project"
	sourceRepository = "https://" + module
)

// exampleImages are the lines with which an example's values name the images that its reader has built.
const exampleImages = "  registry: registry.example.com/radial\n  tag: dev\n"

// These begin the annotations of a released chart.
const (
	// chartAnnotation has the chart's own address, which its server gives to member clusters.
	chartAnnotation = "  radapp.io/chart: "
	// downloadsAnnotation has the address of install.sh, for the chart's notes.
	downloadsAnnotation = "  radapp.io/downloads: "
)

var (
	// plainURL matches the addresses that are safe between single quotes in a shell script, and have no credentials.
	plainURL = regexp.MustCompile(`^https?://[\w.:\[\]-]+(/[\w.~%+/-]*)?$`)
	// registryName matches a host, and optionally a path that is valid in the name of an image.
	registryName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9.-]*(:\d+)?(/[a-z0-9]+([._-]+[a-z0-9]+)*)*$`)

	chartVersion     = regexp.MustCompile(`(?m)^(version|appVersion): .*$`)
	manifestImage    = regexp.MustCompile(`(image: ` + regexp.QuoteMeta(sourceRegistry) + `/[\w-]+):\S+`)
	relativeLink     = regexp.MustCompile(`\]\([\w./-]+[#)]`)
	foreignDownloads = regexp.MustCompile(regexp.QuoteMeta(downloadsAnnotation+sourceRepository+"/") + ".*\n")
)

// addresses says where a release is published. None of them ends with a slash.
type addresses struct {
	// registry has the images, and the chart as charts/radial.
	registry string
	// repository has the source, and baseURL the release's files.
	repository, baseURL string
}

// newAddresses validates the addresses in the options and fills in their defaults.
func newAddresses(o options, tag string) (a addresses, err error) {
	if a.registry, err = parseRegistry(cmp.Or(o.registry, sourceRegistry)); err != nil {
		return a, err
	}

	const advice = "use http or https, a host and a path, without credentials, a query or quotes"
	a.repository = strings.TrimRight(cmp.Or(o.repository, sourceRepository), "/")
	if !plainURL.MatchString(a.repository) {
		return a, errors.New("invalid repository URL: " + advice)
	}
	a.baseURL = strings.TrimRight(cmp.Or(o.baseURL, a.repository+"/releases/download/"+tag), "/")
	if !plainURL.MatchString(a.baseURL) {
		return a, errors.New("invalid base URL: " + advice)
	}
	return a, nil
}

func parseRegistry(name string) (string, error) {
	name = strings.TrimRight(name, "/")
	if !registryName.MatchString(name) {
		return "", errors.New("invalid registry: use a host and a path in lower case, without a scheme or credentials, " +
			"such as registry.example.com/radial")
	}
	return name, nil
}

// published returns the files at or below a path of the repository by name, as the release has them: with its own addresses and version.
func (r *release) published(dir string) (map[string][]byte, error) {
	names, err := r.source.files(dir)
	if err != nil {
		return nil, err
	}

	files := map[string][]byte{}
	for _, name := range names {
		content, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		if namesAddresses(name) {
			content = []byte(r.rewrite(name, string(content)))
		}
		files[name] = content
	}
	return files, nil
}

// namesAddresses reports whether a file is of a type in which a release replaces addresses.
func namesAddresses(name string) bool {
	return slices.Contains([]string{".json", ".md", ".txt", ".yaml"}, path.Ext(name))
}

// rewrite puts the release's addresses and version into the text of a file of the repository.
func (r *release) rewrite(name, text string) string {
	if name == chartDir+"/Chart.yaml" {
		text = chartVersion.ReplaceAllString(text, "$1: "+r.version)
		text = strings.ReplaceAll(text, sourceRepository, r.repository)
		text += "annotations:\n"
		text += fmt.Sprintln(chartAnnotation + "oci://" + sourceRegistry + "/" + chartDir)
		text += fmt.Sprintln(downloadsAnnotation + r.baseURL)
	} else {
		// Without a path, the address names the Go module, which has one name under every owner.
		text = strings.ReplaceAll(text, sourceRepository+"/", r.repository+"/")
	}
	text = strings.ReplaceAll(text, exampleImages, fmt.Sprintf("  registry: %s\n  tag: %s\n", r.registry, r.version))
	text = manifestImage.ReplaceAllString(text, "$1:"+r.version)
	return replaceRegistry(text, sourceRegistry, r.registry)
}

// replaceRegistry makes a text name another registry. Somebody who names a registry of their own, but no address for downloads, cannot
// put files at the default one. Their chart must not tell its users to run a script from there, so it loses that annotation.
func replaceRegistry(text, from, to string) string {
	if to != sourceRegistry {
		text = foreignDownloads.ReplaceAllString(text, "")
	}
	return strings.ReplaceAll(text, from, to)
}

// linkToRepository makes the links of a page lead to the release's tag in the repository, where they name a path that the archive lacks.
func (r *release) linkToRepository(page, text string, isShipped func(name string) bool) string {
	return relativeLink.ReplaceAllStringFunc(text, func(link string) string {
		relative, end := link[len("]("):len(link)-1], link[len(link)-1:]
		target := path.Join(path.Dir(page), relative)
		if isShipped(target) {
			return link
		}
		return "](" + r.repository + "/tree/" + r.tag() + "/" + target + end
	})
}
