package extensionsdk

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"
)

func TestHTTPServerFinishesRunningRequestsBeforeItReturns(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	returned := make(chan struct{})
	handler := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		cancel()
		select {
		case <-returned:
			t.Error("serveHTTP returned while a request was running")
		case <-time.After(100 * time.Millisecond):
		}
	})
	output, log := io.Pipe()
	go func() {
		defer close(returned)
		log.CloseWithError(serveHTTP(ctx, handler, "127.0.0.1:0", "", "", log))
	}()
	var url string
	if _, err := fmt.Fscanf(output, "listening on %s\n", &url); err != nil {
		t.Fatal(err)
	}
	response, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	_ = response.Body.Close()
	<-returned
}
