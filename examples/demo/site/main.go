// Command site is the demo's web site for the real node, whose images must be single static binaries. It shows
// which environment variable provides its Redis URL and the Redis host, but never the credentials.
package main

import (
	"fmt"
	"log"
	"net/http"
	"net/url"
	"os"
)

// redis describes the variable that holds the Redis URL and the host in that URL.
func redis() string {
	for _, name := range []string{"CONNECTION_REDIS_URL", "DB_CONNECTION"} {
		if u, err := url.Parse(os.Getenv(name)); err == nil && u.Host != "" {
			return fmt.Sprintf("Redis from %s at %s", name, u.Host)
		}
	}
	return "no Redis"
}

func main() {
	http.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, "Nothing to do yet. (%s)\n", redis())
	})
	log.Printf("TODO web site on :3000, %s", redis())
	log.Fatal(http.ListenAndServe(":3000", nil))
}
