package deploymenttemplate

import (
	"bytes"
	"iter"
	"path"

	"github.com/radial-project/radial/internal/text/document"
)

// maxManifestBytes limits the YAML that the search for manifests decodes in one source.
const maxManifestBytes = 1 << 20

// templatesIn returns the names of the DeploymentTemplates that the manifests in a source may create in a namespace. It skips
// what it cannot read, such as the templates of a chart. A manifest beyond the limit counts as a new template, named after its file.
func templatesIn(files iter.Seq2[string, []byte], namespace string) (names []string) {
	var yaml document.KubernetesYAML
	left := maxManifestBytes
	for name, text := range files {
		if extension := path.Ext(name); extension != ".yaml" && extension != ".yml" {
			continue
		}
		for part := range bytes.SplitSeq(text, []byte("\n---")) {
			if !bytes.Contains(part, []byte(Kind)) {
				continue
			}
			if len(part) > left {
				return append(names, "(in "+name+")")
			}
			var o struct {
				Kind     string
				Metadata struct{ Name, Namespace string }
			}
			left -= len(part)
			if yaml.Unmarshal(part, &o) == nil && o.Kind == Kind && (o.Metadata.Namespace == "" || o.Metadata.Namespace == namespace) {
				names = append(names, o.Metadata.Name)
			}
		}
	}
	return names
}
