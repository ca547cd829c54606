// Package installation holds the provider's manifests and the IAM policy that its user needs in the object
// store.
package installation

import "embed"

// Files are the manifests.
//
//go:embed *.yaml policy.json
var Files embed.FS

// Policy is the IAM policy of the provider's user. Replace the placeholders INSTALLATION and PREFIX before
// applying it.
//
//go:embed policy.json
var Policy string
