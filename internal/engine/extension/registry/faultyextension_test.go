package registry

import (
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"time"

	sdk "github.com/radial-project/radial/extensionsdk"
)

// faultyExtension simulates failures. The resource type selects the failure.
type faultyExtension struct{}

// polls counts the calls to Get and Follow in this process.
var polls atomic.Int64

func resourceResponse(s sdk.Specification, status string) sdk.Answer {
	name, _ := s.Properties["name"].(string)
	echo := map[string]any{}
	for k, v := range s.Config {
		if k != "password" && k != "hidden" {
			echo[k] = v
		}
	}
	return sdk.Answer{
		Resource: &sdk.Resource{
			Type: s.Type, Identifiers: map[string]any{"name": name}, Properties: map[string]any{"name": name}, Config: echo,
			ConfigID: "here", Status: status,
		},
	}
}

func (faultyExtension) Preview(_ context.Context, s sdk.Specification) (sdk.Resource, error) {
	if s.Type == "NoPreview" {
		return sdk.Resource{}, sdk.Errorf(sdk.CodePreviewNotSupported, "the server chooses the name")
	}
	return *resourceResponse(s, "").Resource, nil
}

func (faultyExtension) CreateOrUpdate(ctx context.Context, s sdk.Specification) (sdk.Answer, error) {
	switch s.Type {
	case "CrashOnce": // Crash during the first call only.
		mark, _ := s.Properties["mark"].(string)
		if _, err := os.Stat(mark); err == nil {
			return resourceResponse(s, ""), nil
		}
		if err := os.WriteFile(mark, nil, 0o600); err != nil {
			return sdk.Answer{}, err
		}
		fmt.Fprintln(os.Stderr, "panic: out of luck")
		os.Exit(3)
	case "Crash":
		fmt.Fprintln(os.Stderr, "panic: as always")
		os.Exit(4)
	case "Huge":
		a := resourceResponse(s, "")
		a.Resource.Properties["content"] = strings.Repeat("x", sdk.MaxResponse)
		return a, nil
	case "Slow": // Ignore the deadline, so that the response does not race with the timeout.
		<-time.After(2 * time.Second)
		return resourceResponse(s, ""), nil
	case "LeaksSecrets": // Leak every secret in the output and in the error.
		secret, _ := s.Config["password"].(string)
		hidden, _ := s.Config["hidden"].(string)
		message := fmt.Sprintf("config %v, properties %v, as base64 %s", s.Config, s.Properties,
			base64.StdEncoding.EncodeToString([]byte(secret)))
		fmt.Fprintln(os.Stderr, message)
		fmt.Fprintf(os.Stderr, "and in two lines: %s\n%s\nthat is all\n", secret, hidden)
		return sdk.Answer{}, &sdk.Error{Code: "Refused", Message: message, Target: "/properties/name",
			Details: []sdk.ErrorDetail{{Code: "Detail", Message: "with " + secret, Target: "/config/password"}},
			Inner:   map[string]any{"config": s.Config}}
	case "Operation", "OperationFails", "Anonymous", "Lost":
		polls.Store(0)
		o := &sdk.Operation{Status: "Running", RetryAfterSeconds: sdk.Wait(0), Handle: map[string]any{"type": s.Type}}
		if s.Type == "Operation" {
			o.RetryAfterSeconds, o.Identifiers = sdk.Wait(1), map[string]any{"name": s.Properties["name"]}
		}
		return sdk.Answer{Operation: o}, nil
	case "NoPreview":
		return resourceResponse(s, ""), nil
	case "Creating", "Vanishes", "Breaks":
		polls.Store(0)
		return resourceResponse(s, "Creating"), nil
	}
	return resourceResponse(s, ""), nil
}

func (faultyExtension) Get(_ context.Context, r sdk.Reference) (sdk.Resource, error) {
	a := resourceResponse(sdk.Specification{Type: r.Type, Properties: r.Identifiers, Config: r.Config}, "").Resource
	n := polls.Add(1)
	switch r.Type {
	case "Creating":
		switch {
		case n <= 3:
			return *a, sdk.Errorf("Flaky", "not now")
		case n <= 5:
			a.Status = "Creating"
		}
	case "Vanishes":
		return *a, sdk.Errorf(sdk.CodeNotFound, "there is none")
	case "Breaks":
		a.Status, a.Error = sdk.Failed, sdk.Errorf("DiskFull", "the disk is full")
	case "Deleting":
		switch {
		case n > 3:
			return *a, sdk.Errorf("ObjectNotFound", "gone")
		default:
			a.Status = "Deleting"
		}
	case "Undeletable":
		a.Status, a.Error = sdk.Failed, sdk.Errorf("Locked", "it is in use")
	case "Stays": // The deletion was abandoned.
	}
	return *a, nil
}

func (faultyExtension) Delete(_ context.Context, r sdk.Reference) (sdk.Answer, error) {
	switch r.Type {
	case "Deleting", "Undeletable", "Stays":
		polls.Store(0)
		return resourceResponse(sdk.Specification{Type: r.Type, Properties: r.Identifiers}, "Deleting"), nil
	case "Operation":
		polls.Store(0)
		return sdk.Answer{
			Operation: &sdk.Operation{Status: "Running", RetryAfterSeconds: sdk.Wait(0), Handle: map[string]any{"type": r.Type}},
		}, nil
	case "Missing":
		return sdk.Answer{}, sdk.Errorf(sdk.CodeNotFound, "there is none")
	}
	return sdk.Answer{}, nil
}

// Follow implements [sdk.Follower].
func (faultyExtension) Follow(_ context.Context, handle map[string]any) (sdk.Operation, error) {
	switch n := polls.Add(1); {
	case handle["type"] == "Lost":
		return sdk.Operation{}, sdk.Errorf("Unknown", "no such operation")
	case n < 3:
		return sdk.Operation{Status: "Provisioning", RetryAfterSeconds: sdk.Wait(0), Handle: handle}, nil
	case handle["type"] == "OperationFails":
		return sdk.Operation{Status: sdk.Failed, Error: sdk.Errorf("QuotaExceeded", "quota exceeded")}, nil
	}
	return sdk.Operation{Status: sdk.Succeeded}, nil
}
