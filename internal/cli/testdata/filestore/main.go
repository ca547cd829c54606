// Command filestore is a server that stores one file in /data, and with the argument PUT or GET its client.
package main

import (
	"log"
	"net/http"
	"os"
	"time"
)

func main() {
	method := os.Args[1]
	if method != http.MethodPut && method != http.MethodGet {
		log.Fatal(http.ListenAndServe(":6379", http.HandlerFunc(serve)))
	}
	url := os.ExpandEnv("http://$CONNECTION_RESOURCE_HOST:$CONNECTION_RESOURCE_PORT/$CONNECTION_RESOURCE_PASSWORD")
	request, err := http.NewRequest(method, url, nil)
	if err != nil {
		log.Fatal(err)
	}
	client := http.Client{Timeout: time.Second}
	response, err := client.Do(request)
	for ; err != nil; response, err = client.Do(request) { // A Service takes a moment to reach a new pod.
		time.Sleep(100 * time.Millisecond)
	}
	if response.StatusCode != http.StatusOK {
		log.Fatalf("%s: %s", url, response.Status)
	}
}

func serve(w http.ResponseWriter, r *http.Request) {
	switch {
	case r.URL.Path != "/"+os.Getenv("PASSWORD"):
		w.WriteHeader(http.StatusUnauthorized)
	case r.Method == http.MethodGet:
		http.ServeFile(w, r, "/data/file")
	case os.WriteFile("/data/file", nil, 0o600) != nil:
		w.WriteHeader(http.StatusInternalServerError)
	}
}
