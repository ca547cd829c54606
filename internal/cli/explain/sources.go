package explain

import (
	"context"
	"net/http"
	"strings"
	"sync"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/step"
	"github.com/radial-project/radial/internal/engine/diagnose"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
)

// whySources reads with the user's own credentials. The server explains the objects that those do not reach, such as
// the ones in other clusters.
func whySources(f *cmdutil.Factory, k *cmdutil.KubernetesFlags) diagnose.Sources {
	p := &remotePlane{}
	if cp, err := f.Connect(); err != nil {
		p.err = err
	} else {
		p.api = cp.API
	}
	kubeconfig := sync.OnceValues(func() (diagnose.Cluster, error) {
		clients, err := k.Clients("examine")
		if err != nil {
			return nil, err
		}
		name := k.Context
		if raw, err := k.ClientConfig().RawConfig(); err == nil && name == "" {
			name = raw.CurrentContext
		}
		cluster, err := kubernetes.New(name, clients.WithoutWarnings().Config, kubernetes.Options{})
		if err != nil {
			return nil, err
		}
		return cluster.Target(""), nil
	})
	return diagnose.Sources{Plane: p, Delegate: p.explain, Findings: p.findings, Kubeconfig: kubeconfig}
}

// remotePlane implements [diagnose.Plane] with the API. If no control plane is selected, every method returns err.
type remotePlane struct {
	api *client.Client
	err error
}

// Resource implements [diagnose.Plane].
func (p *remotePlane) Resource(ctx context.Context, id core.ID) (*arm.Resource, error) {
	if p.err != nil {
		return nil, p.err
	}
	var r *arm.Resource
	t, err := p.api.Type(ctx, id.Type())
	if err == nil {
		r, _, err = p.api.Get(ctx, id, t.APIVersion)
	}
	if core.IsCode(err, core.CodeForbidden) && strings.EqualFold(id.Type(), diagnose.TypeService) {
		return p.service(ctx, id)
	}
	return r, err
}

// service reads a service as a member of its organization, who needs no role for that.
func (p *remotePlane) service(ctx context.Context, id core.ID) (*arm.Resource, error) {
	var s arm.Service
	path := cmdutil.ServicePath(strings.TrimPrefix(id.Group(), v1alpha1.NamespacePrefix), id.Name())
	err := p.api.CallJSON(ctx, http.MethodGet, path, nil, nil, &s)
	return &arm.Resource{ID: id.String(), Name: id.Name(), Type: id.Type(), Properties: map[string]any{
		"provisioningState": s.State, "status": map[string]any{"computedValues": map[string]any{"observed": s.Status}},
	}}, err
}

// Operations implements [diagnose.Plane].
func (p *remotePlane) Operations(ctx context.Context, id core.ID, limit int) ([]arm.Operation, error) {
	if p.err != nil {
		return nil, p.err
	}
	return p.api.Operations(ctx, client.OperationQuery{Resource: id, Limit: limit})
}

// Log implements [diagnose.Plane].
func (p *remotePlane) Log(ctx context.Context, operation string) (lines []step.Line, _ error) {
	if p.err != nil {
		return nil, p.err
	}
	messages, err := p.api.Messages(ctx, operation, 0, false)
	for _, m := range messages {
		lines = append(lines, step.LineOf(m))
	}
	return lines, err
}

func (p *remotePlane) explain(ctx context.Context, id core.ID) (e arm.Explanation, err error) {
	if p.err != nil {
		return e, p.err
	}
	return p.api.Explain(ctx, id)
}

func (p *remotePlane) findings(ctx context.Context, source string, subjects ...core.ID) (arm.FindingList, error) {
	if p.err != nil {
		return arm.FindingList{}, p.err
	}
	return p.api.Findings(ctx, source, subjects...)
}
