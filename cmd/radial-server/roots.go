package main

// An image built FROM scratch has no root certificates, so embed a fallback set. System roots (SSL_CERT_FILE,
// SSL_CERT_DIR) take precedence.
import _ "golang.org/x/crypto/x509roots/fallback"
