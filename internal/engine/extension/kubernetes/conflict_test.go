package kubernetes

import "testing"

func TestContestedFieldIsTakenLeftOrRefused(t *testing.T) {
	kubectl, applier := manager{name: "kubectl-set"}, manager{name: "argocd", applies: true}
	for name, c := range map[string]struct {
		contest
		want outcome
	}{
		"a hotfix":                             {contest{manager: kubectl, redeclared: true}, refuse},
		"a hotfix with force":                  {contest{manager: kubectl, forced: true}, take},
		"an undone hotfix":                     {contest{manager: kubectl, undone: true, shared: true}, take},
		"a value that a program applies too":   {contest{manager: applier, undone: true, shared: true}, refuse},
		"a change that a program has undone":   {contest{manager: applier, undone: true}, take},
		"a field of Radial's controller":       {contest{manager: manager{name: "radial-controller"}, undone: true}, refuse},
		"a field of the owner's module":        {contest{manager: manager{name: proxyManager}}, take},
		"an ignored field, even with force":    {contest{manager: kubectl, ignored: true, redeclared: true, forced: true}, leave},
		"an ignored field with a new value":    {contest{manager: kubectl, ignored: true}, leaveAndWarn},
		"an ignored field that was set back":   {contest{manager: kubectl, ignored: true, undone: true}, take},
		"autoscaled replicas, even with force": {contest{replicas: true, autoscaled: true, redeclared: true, forced: true}, leave},
		"autoscaled replicas at the old value": {contest{replicas: true, autoscaled: true, undone: true}, leaveAndWarn},
		"replicas set by hand":                 {contest{manager: kubectl, replicas: true, redeclared: true}, leaveAndWarn},
		"replicas set by hand, with force":     {contest{manager: kubectl, replicas: true, redeclared: true, forced: true}, take},
		"replicas set by hand and declared":    {contest{manager: kubectl, replicas: true}, refuse},
		"replicas with claims, with force":     {contest{replicas: true, redeclared: true, forced: true, deletesData: true}, leaveAndWarn},
		"a platform's selector":                {contest{rewritten: true, redeclared: true}, leave},
		"a platform's selector, declared anew": {contest{rewritten: true}, take},
	} {
		if got := c.decide(); got != c.want {
			t.Errorf("%s: got the outcome %d, want %d", name, got, c.want)
		}
	}
}
