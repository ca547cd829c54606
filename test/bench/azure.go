package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"time"

	sdk "github.com/Azure/azure-sdk-for-go/sdk/azcore/arm"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"
	"golang.org/x/sync/errgroup"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/test/fault/plane"
)

const (
	azureCount  = 200
	azureRounds = 3
	azureType   = "Microsoft.Bench/things"
	// azureLatency is added to each response. Azure itself takes several times as long, which would hide Radial's share.
	azureLatency     = 50 * time.Millisecond
	azureEnvironment = plane.Group + "/providers/Applications.Core/environments/azure"
)

// azure measures a stack of 200 independent resources, through the server, against the loopback ARM. The baseline is Microsoft's
// SDK, which sends as many writes at a time and, like Radial, polls each operation without holding up the next write. The two
// alternate and use separate names.
func (b *bench) azure() error {
	cloud := armtest.New()
	defer cloud.Close()
	cloud.SetTiming(armtest.Timing{Latency: azureLatency, Operation: time.Second, RetryAfter: time.Second})
	p, err := b.startAzureServer(cloud)
	if err != nil {
		return err
	}
	defer p.Terminate()
	client, err := sdk.NewClient("bench", "v1.0.0", cloud.Credential(),
		&sdk.ClientOptions{ClientOptions: policy.ClientOptions{Cloud: cloud.Cloud(), Transport: cloud.Client()}})
	if err != nil {
		return err
	}
	for style, name := range []string{"at once", "in a second"} {
		cloud.Define(azureType, armtest.Type{Create: armtest.Style(style)})
		bare := &deployStep{run: func(prefix string) error { return putAll(b.ctx, client, prefix) }}
		apply := func(prefix string) error { return applyAzureStack(b.ctx, p, prefix) }
		created, again := &deployStep{run: apply}, &deployStep{run: apply}
		for round := range azureRounds {
			bareName, ownName := fmt.Sprintf("bare-%d-%d", style, round), fmt.Sprintf("radial-%d-%d", style, round)
			for _, step := range []struct {
				*deployStep
				prefix string
				writes int
			}{{bare, bareName, azureCount}, {created, ownName, azureCount}, {again, ownName, 0}} {
				if err := timeInAzure(cloud, step.deployStep, step.prefix, step.writes); err != nil {
					return err
				}
			}
		}
		const baseline = "Microsoft's SDK"
		b.add(created.beside(fmt.Sprintf("stack of %d Azure resources that are created %s", azureCount, name), bare, baseline).ratioAtMost(1.2))
		b.add(result{Name: "its requests to ARM", Value: created.requests, Baseline: bare.requests, BaselineName: baseline})
		b.add(again.beside("apply it again, without a write", bare, baseline))
	}
	return nil
}

// timeInAzure runs a step, records its time and its requests, and checks the number of its writes. A step that writes begins
// with an empty group.
func timeInAzure(cloud *armtest.Server, s *deployStep, prefix string, writes int) error {
	if cloud.ForgetCalls(); writes > 0 {
		cloud.Remove(armtest.GroupID(armtest.Group))
		cloud.AddGroup(armtest.GroupID(armtest.Group))
	}
	start := time.Now()
	if err := s.run(prefix); err != nil {
		return fmt.Errorf("%s: %w", prefix, err)
	}
	s.times, s.requests = append(s.times, milliseconds(time.Since(start))), max(s.requests, float64(len(cloud.Calls())))
	if got := len(cloud.Writes()); got != writes {
		return fmt.Errorf("%s: ARM received %d writes, want %d", prefix, got, writes)
	}
	return nil
}

// startAzureServer starts a server with an environment that signs in to the loopback ARM.
func (b *bench) startAzureServer(cloud *armtest.Server) (*process, error) {
	roots, err := b.writeFile("arm.pem", string(cloud.Certificate()))
	if err != nil {
		return nil, err
	}
	p, err := b.startServerWith([]string{"SSL_CERT_FILE=" + roots, "AZURE_AUTHORITY_HOST=" + cloud.URL},
		filepath.Join(b.dir, "azure.db"), "--azure-endpoint", cloud.URL)
	if err != nil {
		return nil, err
	}
	credential := arm.CredentialsPath(arm.CloudAzure) + "/default"
	for _, r := range []struct{ method, path, body string }{
		{http.MethodPut, azureEnvironment, fmt.Sprintf(`{"properties":{"compute":{"kind":"kubernetes","namespace":"azure"},
			"providers":{"azure":{"scope":%q}}}}`, armtest.GroupID(armtest.Group))},
		{http.MethodPut, credential, fmt.Sprintf(`{"properties":{"kind":"ServicePrincipal","tenantId":%q,"clientId":%q,"clientSecret":%q}}`,
			armtest.Tenant, armtest.Application, armtest.Password)},
		{http.MethodPost, credential + "/grant", fmt.Sprintf(`{"environment":%q}`, azureEnvironment)},
	} {
		if err := p.Do(b.ctx, r.method, r.path+plane.UCP, r.body); err != nil {
			p.Terminate()
			return nil, err
		}
	}
	return p, nil
}

// applyAzureStack applies the stack whose resources have a prefix, and waits for it.
func applyAzureStack(ctx context.Context, p *process, prefix string) error {
	return p.Do(ctx, http.MethodPut, plane.Group+"/providers/Microsoft.Resources/deploymentStacks/"+prefix+"?api-version=2024-03-01",
		fmt.Sprintf(`{"properties":{"environment":%q,"template":{"contentVersion":"1.0.0.0","languageVersion":"2.0","resources":{"r":{
		"copy":{"name":"r","count":%d},"type":%q,"apiVersion":"2024-01-01","name":"[format('%s-{0}', copyIndex())]","location":%q,
		"properties":{"index":"[copyIndex()]"}}}}}}`, azureEnvironment, azureCount, azureType, prefix, armtest.Location))
}

// putAll creates the resources of the stack with the SDK alone.
func putAll(ctx context.Context, client *sdk.Client, prefix string) error {
	var polling errgroup.Group
	err := parallel(azureCount, deployConcurrency, func(i int) error {
		id := armtest.ResourceID(azureType, fmt.Sprintf("%s-%d", prefix, i))
		r, err := runtime.NewRequest(ctx, http.MethodPut, client.Endpoint()+id+"?api-version=2024-01-01")
		if err == nil {
			err = runtime.MarshalAsJSON(r, map[string]any{"location": armtest.Location, "properties": map[string]any{"index": i}})
		}
		if err != nil {
			return err
		}
		resp, err := client.Pipeline().Do(r)
		if err != nil {
			return err
		}
		poller, err := runtime.NewPoller[map[string]any](resp, client.Pipeline(), nil)
		if err == nil {
			polling.Go(func() error {
				_, err := poller.PollUntilDone(ctx, nil)
				return err
			})
		}
		return err
	})
	return errors.Join(err, polling.Wait())
}
