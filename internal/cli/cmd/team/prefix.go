package team

import (
	"context"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core"
)

func (o *options) isPrefix() bool { return strings.HasSuffix(o.cluster.Namespace, "*") }

// prefix parses --namespace as [CLUSTER/]PREFIX*.
func (o *options) prefix(cluster string) (core.Namespace, error) {
	n, err := core.ParseNamespace(o.cluster.Namespace)
	if !strings.Contains(o.cluster.Namespace, "/") {
		n.Cluster = cluster
	}

	switch prefix := strings.TrimSuffix(n.Name, "*"); {
	case err != nil, prefix == "", len(validation.IsDNS1123Label(prefix+"1")) > 0:
		return n, exit.Usagef("%.80q is not a prefix of namespaces: use lowercase letters, digits and dashes, such as 'shop-pr-*'",
			o.cluster.Namespace)
	case o.own, o.application != "", len(o.kubeMembers) > 0:
		return n, exit.Usagef("a prefix cannot be used with --own-environment, --application or --kube-member")
	case len(o.members) == 0:
		return n, exit.Usagef("radial team create requires --member")
	}
	return n, nil
}

// prefixSteps is [planner.steps] for a team with a prefix, whose namespaces another tool creates.
func (p *planner) prefixSteps(ctx context.Context, source resolve.Resource) ([]step, []string, error) {
	if err := p.read(ctx); err != nil {
		return nil, nil, err
	}
	if err := p.checkPrefix(p.existing); err != nil {
		return nil, nil, err
	}

	allowing, after := p.allowStep(source)
	warnings, err := p.checkIsolation(p.existing, after)
	return []step{allowing, p.teamStep(false)}, warnings, err
}

// checkPrefix refuses a prefix that has a namespace of another team, and the environment of another team.
func (t *team) checkPrefix(e existing) error {
	for _, other := range e.environments {
		if owner := other.Tags[access.TeamKey]; t.isTeamEnvironment(other) && owner != "" && owner != t.name {
			return fmt.Errorf("environment %q belongs to team %q: choose another with -e", other.Name, owner)
		}
	}

	wanted := t.resource()
	for _, other := range e.teams {
		covers := !other.IsPrefix() && wanted.Has(other.Namespace) && !strings.EqualFold(other.ID.Name(), t.name)
		switch {
		case covers, wanted.Overlaps(other):
			return fmt.Errorf("%s overlaps %s of team %q: choose another prefix", t.namespace, other.Namespace, other.ID.Name())
		case t.is(other) && (!other.Namespace.Contains(t.namespace) || !other.Environment.Equal(t.environment)):
			return fmt.Errorf("the team already has %s in environment %q: choose another team name for a second prefix",
				other.Namespace, other.Environment.Name())
		}
	}
	return nil
}
