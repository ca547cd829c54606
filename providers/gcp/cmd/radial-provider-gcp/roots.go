//go:debug x509usefallbackroots=1

package main

import _ "github.com/radial-project/radial/internal/platform/roots" // The program's image has no root certificates.
