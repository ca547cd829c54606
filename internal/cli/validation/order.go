package validation

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/core/workload"
)

// A deployment tool waits for a workload before it applies what comes later, and the workload waits for its Recipes.

const (
	argoPrefix     = "argocd.argoproj.io/"
	annotationHook = argoPrefix + "hook"
	annotationWave = argoPrefix + "sync-wave"

	annotationHelmHook   = "helm.sh/hook"
	annotationHelmWeight = "helm.sh/hook-weight"
)

// phase is a part of a sync or an installation. The phases are in the order in which they run.
type phase int

const (
	// phaseNever is that of a hook for another occasion, such as a deletion.
	phaseNever phase = iota
	phaseBefore
	phaseMain
	phaseAfter
)

var (
	argoPhases = map[string]phase{"PreSync": phaseBefore, "Sync": phaseMain, "PostSync": phaseAfter}
	// helmPhasesInArgo says how Argo CD runs the hooks of Helm.
	helmPhasesInArgo = map[string]phase{
		"pre-install": phaseBefore, "pre-upgrade": phaseBefore, "post-install": phaseAfter, "post-upgrade": phaseAfter,
	}
	installPhases = map[string]phase{"pre-install": phaseBefore, "post-install": phaseAfter}
)

// position is when a tool first applies an object. wave is its sync wave, or its weight as a hook of Helm.
type position struct {
	phase phase
	wave  int
}

func (p position) precedes(other position) bool {
	bothRun := p.phase != phaseNever && other.phase != phaseNever
	return bothRun && cmp.Or(cmp.Compare(p.phase, other.phase), cmp.Compare(p.wave, other.wave)) < 0
}

// firstPhase returns the earliest phase among the events of a hook's annotation.
func firstPhase(events string, phases map[string]phase) phase {
	if events == "" {
		return phaseMain
	}

	first := phaseNever
	for event := range strings.SplitSeq(events, ",") {
		if p := phases[strings.TrimSpace(event)]; p != phaseNever && (first == phaseNever || p < first) {
			first = p
		}
	}
	return first
}

func positionInSync(o Object) position {
	annotations := o.GetAnnotations()
	wave, _ := strconv.Atoi(cmp.Or(annotations[annotationWave], annotations[annotationHelmWeight])) // Any other text counts as 0.
	if events := annotations[annotationHook]; events != "" {
		return position{firstPhase(events, argoPhases), wave}
	}
	return position{firstPhase(annotations[annotationHelmHook], helmPhasesInArgo), wave}
}

func positionInInstall(o Object) position {
	annotations := o.GetAnnotations()
	at := position{phase: firstPhase(annotations[annotationHelmHook], installPhases)}
	if at.phase != phaseMain {
		at.wave, _ = strconv.Atoi(annotations[annotationHelmWeight]) // Any other text counts as 0.
	}
	return at
}

// isForArgo reports whether the input shows that Argo CD deploys it.
func (c *checker) isForArgo() bool {
	return slices.ContainsFunc(c.objects, func(o Object) bool {
		return o.GetAnnotations()[annotationHook] != "" || o.GetAnnotations()[annotationWave] != ""
	})
}

// recipesOf returns the Recipes of the input that a workload connects to, or whose Secrets its pods need.
func (c *checker) recipesOf(o Object, w *workload.Workload) (recipes []Object) {
	for _, to := range w.Intent.Connections {
		key := to.Key(c.namespaceOf(o))
		if recipe, found := c.findRecipe(key.Namespace, key.Name); found {
			recipes = append(recipes, recipe)
		}
	}

	for _, use := range secretUses("spec", o.Object["spec"]) {
		writers := c.writersOf(use.name, o)
		if len(writers) == 1 && writers[0].isRecipe() {
			recipes = append(recipes, writers[0])
		}
	}
	return recipes
}

// checkOrder finds the Recipes that a tool would apply only after a workload that needs them. That is no mistake, because it works
// while those Recipes exist and do not change.
func (c *checker) checkOrder(o Object, w *workload.Workload) {
	if !w.Kind.HasPods() && !w.Intent.Connected() { // Nothing waits for the Secrets of a CronJob.
		return
	}

	for _, recipe := range c.recipesOf(o, w) {
		check := c.checkHelmOrder
		if c.isForArgo() {
			check = c.checkSyncOrder
		}
		check(o, recipe)
	}
}

func (c *checker) checkSyncOrder(o, recipe Object) {
	own, theirs := positionInSync(o), positionInSync(recipe)
	name := recipe.GetName()
	switch {
	case !own.precedes(theirs):
	case own.phase == theirs.phase:
		c.warn(o, annotationField(annotationWave), fmt.Sprintf("is %d, but Recipe %q is in the later wave %d, so Argo CD waits forever "+
			"for this %s: put the Recipe into the same wave or an earlier one", own.wave, name, theirs.wave, o.GetKind()))
	case own.phase == phaseBefore:
		field := annotationHook
		if o.GetAnnotations()[field] == "" {
			field = annotationHelmHook
		}
		c.warn(o, annotationField(field), fmt.Sprintf("Argo CD runs this PreSync hook before it applies Recipe %q, so the first sync "+
			"fails, and a sync that changes the Recipe migrates the old database: make it a Sync hook in a wave after the Recipe's "+
			"(docs/guides/migrations.md)", name))
	default:
		c.warn(recipe, "metadata.annotations", fmt.Sprintf("Argo CD applies this PostSync hook only once %s %q is healthy, and that "+
			"waits forever for it: make the Recipe an ordinary object", o.GetKind(), o.GetName()))
	}
}

func (c *checker) checkHelmOrder(o, recipe Object) {
	own, theirs := positionInInstall(o), positionInInstall(recipe)
	name := recipe.GetName()
	isHook := own.phase == phaseBefore || own.phase == phaseAfter
	firstByName := isHook && own == theirs && o.GetName() < name
	switch {
	case !own.precedes(theirs) && !firstByName:
	case own.phase == theirs.phase:
		c.warn(o, annotationField(annotationHelmWeight), fmt.Sprintf("Helm runs this hook before that of Recipe %q, so the installation "+
			"fails: give the Recipe a lower weight", name))
	case own.phase == phaseBefore:
		c.warn(o, annotationField(annotationHelmHook), fmt.Sprintf("Helm runs this pre-install hook before it creates Recipe %q, so the "+
			"installation fails: use post-install, or make the Recipe an earlier hook (docs/guides/migrations.md)", name))
	default:
		c.warn(recipe, annotationField(annotationHelmHook), fmt.Sprintf("with --wait, Helm creates this hook only once %s %q is ready, "+
			"and that waits for it: make the Recipe an ordinary object", o.GetKind(), o.GetName()))
	}
}
