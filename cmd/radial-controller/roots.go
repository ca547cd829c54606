package main

// An image built FROM scratch has no CA certificates, so embed a fallback set. The system's certificates
// (SSL_CERT_FILE, SSL_CERT_DIR) take precedence.
import _ "golang.org/x/crypto/x509roots/fallback"
