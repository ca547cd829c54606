package pods

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/websocket"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/kube"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

func TestOnlyAMeasuredDiskWithLittleSpaceIsFull(t *testing.T) {
	// Each database has one pod with its name, in which df prints these KiB as used and available.
	sizes := map[string]string{"full": "8000000 0", "almost": "7600000 400000", "roomy": "7000000 1000000", "node": "990000000 9000000"}
	df := websocket.Server{Handler: func(c *websocket.Conn) {
		defer c.Close()
		name := path.Base(path.Dir(c.Request().URL.Path))
		_ = websocket.Message.Send(c, []byte("\x01/dev/sdb 1 "+sizes[name]+" 1% /data\n"))
	}, Handshake: func(c *websocket.Config, _ *http.Request) error {
		c.Protocol = c.Protocol[:1]
		return nil
	}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch name := path.Base(r.URL.Query().Get("id")); {
		case name == "unread":
			_ = json.NewEncoder(w).Encode(arm.Database{Skipped: []string{"its pods, because the cluster does not answer"}})
		case r.URL.Path == arm.DatabasePath:
			_ = json.NewEncoder(w).Encode(arm.Database{Disks: []arm.Disk{{Namespace: "shop", Claim: "data-" + name, Pod: name, PodUID: "1"}}})
		case strings.HasSuffix(r.URL.Path, "/pending"):
			_, _ = io.WriteString(w, `{"kind": "Pod", "apiVersion": "v1", "status": {"phase": "Pending"}, "metadata": {"uid": "1"}}`)
		case strings.HasSuffix(r.URL.Path, "/simulated"):
			_, _ = io.WriteString(w, `{"kind": "Pod", "apiVersion": "v1", "metadata": {"uid": "1"},
				"status": {"phase": "Running", "containerStatuses": [{"imageID": "fake://postgres"}]}}`)
		case !strings.HasSuffix(r.URL.Path, "/exec"):
			_, _ = io.WriteString(w, `{"kind": "Pod", "apiVersion": "v1", "status": {"phase": "Running"},
				"metadata": {"namespace": "shop", "uid": "1", "name": "`+path.Base(r.URL.Path)+`"}}`)
		case strings.Contains(r.URL.Path, "/forbidden/"):
			w.WriteHeader(http.StatusForbidden)
			_, _ = io.WriteString(w, `{"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "Forbidden", "code": 403}`)
		case r.Method == http.MethodGet:
			df.ServeHTTP(w, r)
		default:
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	defer server.Close()

	resources := []string{""}
	for _, name := range []string{"full", "roomy", "node", "pending", "simulated", "forbidden", "almost", "unread"} {
		resources = append(resources, core.GroupID("g").Resource("Radius.Data/postgreSqlDatabases", name).String())
	}
	var got []string
	api, clients := client.New(server.URL, client.Options{}), kube.NewClients(&rest.Config{Host: server.URL})
	disks, err := FindFullDisks(t.Context(), api, func() (*kube.Clients, error) { return clients, nil }, resources)
	if !core.IsCode(err, core.CodeForbidden) {
		t.Errorf("got %v, want the error of the disk that may not be measured", err)
	}
	for _, disk := range disks.Full {
		got = append(got, disk.Claim)
	}
	if want := "[data-full data-almost]"; fmt.Sprint(got) != want {
		t.Errorf("got the full disks %v, want %s", got, want)
	}
	if want := []string{resources[6], resources[8]}; !slices.Equal(disks.Unmeasured, want) {
		t.Errorf("got the unmeasured databases %v, want %v", disks.Unmeasured, want)
	}
}
