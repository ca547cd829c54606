package step

import "testing"

func TestProgressHasWaitsAndOmitsSteps(t *testing.T) {
	const unscheduled = "not ready: pod db-0: it is not scheduled: 0/3 nodes are available: "
	for line, want := range map[string]string{
		"continuing without earlierServer, which is optional and does not exist": "",
		"Succeeded  server (apps/StatefulSet@v1)  1.2s":                          "",
		"warning: the Terraform state was reset":                                 "",
		"not ready: warning: Radial may not list the namespace's limits":         "",

		unscheduled + "pod has unbound immediate PersistentVolumeClaims.":          "waiting for the volume",
		unscheduled + `persistentvolumeclaim "data" not found.`:                    "waiting for the volume",
		unscheduled + "3 Insufficient cpu.":                                        "waiting for a node that can run its pod",
		"not ready: pod db-0 has a node and is starting":                           "waiting for its pod to start",
		"not ready: pod db-0: container db cannot pull its image (ErrImagePull)":   "waiting for its image, which cannot be pulled",
		"not ready: pod db-0: container db exited with code 1":                     "waiting for pod db-0: container db exited with code 1",
		"Running  init (batch/Job@v1): not ready: waiting for the Job to complete": "waiting for its Job to complete",
		"not ready: the role assignment has not spread yet":                        "the role assignment has not spread yet",
		"fetching registry.example/recipes/postgresql@sha256:0123":                 "running its recipe",
		"building the image": "building the image",
	} {
		if got := Progress(line); got != want {
			t.Errorf("%q means %q, want %q", line, got, want)
		}
	}
}

func TestAWaitIsCurrentUntilTheNextStep(t *testing.T) {
	const wait, apply = "not ready: pod db-0: container db exited with code 1", "applying server (apps/StatefulSet)"
	for name, c := range map[string]struct {
		log  []string
		want string
	}{
		"an empty log":          {nil, ""},
		"a wait":                {[]string{apply, wait}, wait},
		"a wait that lasts":     {[]string{apply, wait, OnlyWaits}, wait},
		"a warning during it":   {[]string{wait, "not ready: warning: Radial may not list the namespace's limits", OnlyWaits}, wait},
		"a later step":          {[]string{wait, OnlyWaits, "continuing", apply}, ""},
		"a wait with no reason": {[]string{"fetching registry.example/recipes/postgresql", apply, OnlyWaits}, ""},
	} {
		var log []Line
		for _, text := range c.log {
			log = append(log, Line{Text: text})
		}
		if got := CurrentWait(log); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAWaitOfAStepIsCurrentUntilThatStepEnds(t *testing.T) {
	event := func(symbol, state, text string) Line {
		return Line{text, []byte(`{"operation":"Create","symbol":"` + symbol + `","state":"` + state + `"}`)}
	}
	waits, ready := event("door", "Running", "door: not ready: no address"), event("door", "Succeeded", "door is ready")
	starts, ends := event("web", "Running", "applying web"), event("web", "Succeeded", "web is ready")
	phase := Line{"deploying", []byte(`{"operation":"Stack","symbol":"deploying","state":"Running"}`)}
	for name, c := range map[string]struct {
		log  []Line
		want string
	}{
		"another step starts":     {[]Line{waits, starts}, waits.Text},
		"another step ends":       {[]Line{starts, waits, ends, {Text: "continuing"}}, waits.Text},
		"the wait ends":           {[]Line{phase, starts, waits, ends, ready}, ""},
		"a step without a reason": {[]Line{starts, waits, ready}, starts.Text},
	} {
		if got := CurrentWait(c.log); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
