package operator

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// newRequest returns a request at generation g whose spec was written at requestedAt.
func newRequest(g int64, requestedAt time.Time, status v1alpha1.CloudResourceStatus) *v1alpha1.CloudResource {
	r := &v1alpha1.CloudResource{Spec: v1alpha1.CloudResourceSpec{Provider: "gcp", Kind: v1alpha1.KindBucket}, Status: status}
	r.Name, r.Generation, r.CreationTimestamp = "reports-bucket", g, metav1.NewTime(noon.Add(-24*time.Hour))
	// Simulate a timestamp that the API server truncated by almost a second.
	t := metav1.NewTime(requestedAt.Add(-timestampResolution))
	r.ManagedFields = []metav1.ManagedFieldsEntry{
		{Manager: "ankka-operator", Operation: metav1.ManagedFieldsOperationApply, Time: &t, FieldsType: "FieldsV1",
			FieldsV1: metav1.NewFieldsV1(`{"f:spec":{"f:kind":{}}}`)},
	}
	return r
}

func TestRequestStateDependsOnGenerationPhaseAndAge(t *testing.T) {
	const bound = 2 * time.Minute
	at := func(d time.Duration) *metav1.Time { t := metav1.NewTime(noon.Add(d)); return &t }
	status := func(observed int64, phase v1alpha1.Phase, detail string, reported time.Duration) v1alpha1.CloudResourceStatus {
		return v1alpha1.CloudResourceStatus{
			ObservedGeneration: observed, Phase: phase, Detail: detail, ReportedAt: at(reported), Outputs: map[string]string{"bucket": "b"},
		}
	}
	const none = "no provider for gcp has answered"
	for name, tc := range map[string]struct {
		reason  string
		request *v1alpha1.CloudResource
		phase   v1alpha1.Phase
		detail  string
		answer  bool
		next    time.Duration // relative to noon; 0 means never
	}{
		"absent": {"a missing request is waiting", nil, "Waiting", "", false, 0},
		"new": {"there is no detail before the bound", newRequest(1, noon.Add(-bound+time.Second), v1alpha1.CloudResourceStatus{}),
			"Waiting", "", false, time.Second},
		"at bound": {"the timeout is reported at the bound", newRequest(1, noon.Add(-bound), v1alpha1.CloudResourceStatus{}),
			"Waiting", none, false, 0},
		"late": {"the timeout is reported after the bound", newRequest(1, noon.Add(-time.Hour), v1alpha1.CloudResourceStatus{}),
			"Waiting", none, false, 0},
		"ready behind": {"a success for an older generation is ignored", newRequest(2, noon, status(1, "Ready", "", -time.Hour)),
			"Waiting", "waiting on the provider for generation 2", false, bound},
		"failed behind": {"a failure for an older generation is ignored",
			newRequest(2, noon, status(1, "Failed", "the quota is used up", -time.Hour)),
			"Waiting", "waiting on the provider for generation 2", false, bound},
		"behind late": {"the bound applies to every generation", newRequest(2, noon.Add(-bound), status(1, "Ready", "", -time.Hour)),
			"Waiting", none, false, 0},
		"ahead": {"a response for a future generation is ignored", newRequest(1, noon, status(2, "Ready", "", 0)),
			"Waiting", "waiting on the provider for generation 1", false, bound},
		"acknowledged": {"an acknowledgement alone has no detail", newRequest(1, noon, status(1, "", "", -time.Second)), "Waiting",
			"", false, bound - time.Second},
		"waiting": {"the provider's detail is reported", newRequest(1, noon, status(1, "Waiting", "making the bucket", -time.Minute)),
			"Waiting", "making the bucket", false, time.Minute},
		"waiting long": {"an old detail is reported with its age",
			newRequest(1, noon.Add(-time.Hour), status(1, "Waiting", "making the bucket", -7*time.Minute-20*time.Second)),
			"Waiting", "making the bucket (said 7m ago)", false, 40 * time.Second},
		"waiting long no detail": {"an old acknowledgement is reported with its age",
			newRequest(1, noon.Add(-time.Hour), status(1, "", "", -3*time.Hour)), "Waiting",
			"the provider has read the request (said 3h ago)", false, time.Hour},
		"ready":     {"done", newRequest(1, noon.Add(-time.Hour), status(1, "Ready", "", 0)), "Ready", "", true, 0},
		"recovered": {"done", newRequest(3, noon.Add(-time.Hour), status(3, "Recovered", "", 0)), "Recovered", "", true, 0},
		"failed": {"the error is reported verbatim", newRequest(1, noon, status(1, "Failed", "the name acme-shop is taken", 0)),
			"Failed", "the name acme-shop is taken", false, 0},
		"failed no detail": {"a reason is always given", newRequest(1, noon, status(1, "Failed", "", 0)), "Failed",
			"the provider gave no reason", false, 0},
		"unknown phase": {"a phase from a newer protocol counts as Waiting", newRequest(1, noon, status(1, "Resting", "at rest", 0)),
			"Waiting", "at rest", false, bound},
	} {
		t.Run(name, func(t *testing.T) {
			got := evaluateRequest(tc.request, bound, noon)
			want := requestState{Phase: tc.phase, Detail: tc.detail}
			if tc.answer {
				want.Response = &tc.request.Status
			}
			if tc.next != 0 {
				want.Next = noon.Add(tc.next)
			}
			if d := cmp.Diff(want, got); d != "" {
				t.Errorf("%s:\n%s", tc.reason, d)
			}
		})
	}
}

func TestProviderDetailIsSanitized(t *testing.T) {
	long := strings.Repeat("a\x1b[31m\x00", 1<<18)
	reported := metav1.NewTime(noon.Add(-time.Hour))
	v := evaluateRequest(newRequest(1, noon.Add(-time.Hour), v1alpha1.CloudResourceStatus{
		ObservedGeneration: 1, Phase: v1alpha1.PhaseWaiting, Detail: long, ReportedAt: &reported,
	}), time.Minute, noon)
	if len(v.Detail) > v1alpha1.MaxDetail+32 || strings.ContainsAny(v.Detail, "\x1b\x00") || !strings.HasSuffix(v.Detail, "(said 1h ago)") {
		t.Errorf("detail has %d bytes and ends in %q, want it truncated, sanitized and followed by its age", len(v.Detail),
			v.Detail[max(0, len(v.Detail)-40):])
	}
}

func TestFormatAgePredictsNextChange(t *testing.T) {
	for _, d := range []time.Duration{
		30 * time.Second, 59 * time.Second, time.Minute, 59*time.Minute + 59*time.Second, time.Hour, 47*time.Hour + 59*time.Minute,
		48 * time.Hour, 1000 * time.Hour, 61*time.Second + 5*time.Millisecond,
	} {
		text, rest := formatAge(d)
		if rest <= 0 {
			t.Errorf("%v: time until the next change = %v, want it positive", d, rest)
		}
		if still, _ := formatAge(d + rest - 1); still != text {
			t.Errorf("%v: text changed too early from %q to %q", d, text, still)
		}
		if then, _ := formatAge(d + rest); then == text {
			t.Errorf("%v: text is still %q after the reported change", d, text)
		}
	}
	if text, _ := formatAge(7*time.Minute + 59*time.Second); text != "7m" {
		t.Errorf("formatAge() = %q, want 7m", text)
	}
}
