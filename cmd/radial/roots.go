package main

// A scratch image has no root certificates, so the program embeds a fallback set. The system's roots
// (SSL_CERT_FILE, SSL_CERT_DIR) take precedence if there are any.
import _ "golang.org/x/crypto/x509roots/fallback"
