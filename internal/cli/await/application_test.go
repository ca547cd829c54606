package await

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/resolve"
)

func TestOnlyAWholeApplicationIsReady(t *testing.T) {
	list := func(health string, members int, pending ...string) arm.HealthList {
		return arm.HealthList{Value: []arm.HealthReport{{Health: health, Members: make([]arm.MemberHealth, members)}}, Pending: pending}
	}
	for name, c := range map[string]struct {
		list arm.HealthList
		want verdict
	}{
		"ready":               {list(arm.HealthReady, 1), ready},
		"partly registered":   {list(arm.HealthReady, 1, "web"), undecided},
		"without members":     {list(arm.HealthReady, 0), undecided},
		"in an unknown state": {list(arm.HealthUnknown, 1), undecided},
		"progressing":         {list(arm.HealthProgressing, 1), undecided},
		"gone":                {arm.HealthList{}, undecided},
		"failed":              {list(arm.HealthFailed, 1, "web"), failed},
		"partly refused":      {arm.HealthList{Value: list(arm.HealthReady, 1).Value, Failures: []string{"web"}}, failed},
		"using what failed":   {list(arm.HealthDegraded, 1), failed},
	} {
		if got, _ := judge(c.list); got != c.want {
			t.Errorf("%s: got the verdict %d, want %d", name, got, c.want)
		}
	}
}

func TestCrashCountsUnlessItsReplacementIsStarting(t *testing.T) {
	pod := func(workload string, created int64, problem string, ready bool) arm.ClusterObject {
		p := arm.Pod{Workload: workload, Created: time.Unix(created, 0), Problem: problem, Ready: ready, Phase: "Running"}
		return arm.ClusterObject{Pod: &p}
	}
	crashing := pod("web", 2, "it crashes", false)
	for name, c := range map[string]struct {
		objects []arm.ClusterObject
		want    bool
	}{
		"no pod fails":              {[]arm.ClusterObject{{}, pod("web", 1, "", false)}, false},
		"a later pod starts":        {[]arm.ClusterObject{crashing, pod("web", 3, "", false)}, true},
		"an earlier pod starts":     {[]arm.ClusterObject{crashing, pod("web", 1, "", false)}, false},
		"a later pod crashes too":   {[]arm.ClusterObject{crashing, pod("web", 3, "it crashes", false)}, false},
		"a later pod is ready":      {[]arm.ClusterObject{crashing, pod("web", 3, "", true)}, false},
		"another workload starts":   {[]arm.ClusterObject{crashing, pod("api", 3, "", false)}, false},
		"another workload is stuck": {[]arm.ClusterObject{pod("api", 1, "it crashes", false), crashing, pod("web", 3, "", false)}, false},
	} {
		if got := mayRecover(c.objects); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestAFailureNamesItsCauseOnce(t *testing.T) {
	const head, chain = "application shop has failed: web is Failed.\n", "  <- Pod shop/web: it crashes (Crash)"
	for reason, want := range map[string]string{
		"MemberNotReady": head + chain,
		"Failed":         head + "Application shop is not ready: in any words (Failed)\n" + chain,
	} {
		e := arm.Explanation{Chain: []arm.Cause{
			{Kind: "Application", Name: "shop", Reason: reason, Message: "in any words"},
			{Kind: "Pod", Namespace: "shop", Name: "web", Reason: "Crash", Message: "it crashes"},
		}}
		if got := failure("application shop", "web is Failed.", e).Error(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAFailureHasTheMessageOfAnApprovalOnceAndInShortLines(t *testing.T) {
	message := "the change waits for the approval of plan 1, because it" + strings.Repeat(" deletes data,", 20) + " and more"
	e := arm.Explanation{Chain: []arm.Cause{
		{Kind: "Application", Name: "shop", Reason: "MemberNotReady", Message: "its health is Failed: db is Failed: " + message},
		{Kind: "Recipe", Namespace: "shop", Name: "db", Reason: "WaitingForApproval", Message: message},
	}}

	got := failure("application shop", "db is Failed: "+message, e).Error()
	if strings.Count(got, "plan 1") != 1 || strings.Count(got, "\n") != 4 {
		t.Errorf("got\n%s\nwant the message once, in four lines", got)
	}
}

func TestWaitForAMissingApplicationBeginsAsProgress(t *testing.T) {
	for rest, c := range map[string]struct {
		missing error
		pending []string
	}{
		"":                             {missing: resolve.Missing{}},
		"; did you mean shops?":        {missing: resolve.Missing{Near: []string{"shops"}}},
		": Deployment/web is held":     {resolve.Missing{Near: []string{"shops"}}, []string{"Deployment/web is held.", "Job/init is held."}},
		": environment x is not known": {missing: errors.New("environment x is not known")},
	} {
		if got, want := creationProgress("app/shop", c.missing, c.pending), "waiting for app/shop to be created"+rest; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
