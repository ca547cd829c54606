package adoption

import (
	"context"
	"crypto/sha256"
	"encoding/base64"

	"github.com/radial-project/radial/api/radapp"
)

// settle tells the Waker of a workload that a completed pass has left with nothing to do or to report, so that the next controller can
// skip it. Jobs and workloads with cloud roles are always compared, because their pods and their ServiceAccounts matter too.
func (p *pass) settle(ctx context.Context) {
	w, s := p.current, p.session
	rep := &p.report
	isQuiet := rep.ready() && len(rep.warnings) == 0 && rep.requeueAfter == 0 && p.outage == nil
	isFinished := s.record.Operation == nil && len(s.record.Previous) == 0 && !w.held() && !w.bypassesHold() && w.reportedReady()
	hasOneSecret := len(w.secrets) == 1 && p.secretVersion != ""
	if !isQuiet || !isFinished || s.hasGrants || (len(w.secrets) > 0 && !hasOneSecret) {
		return
	}
	if version, err := p.version(ctx); err == nil {
		p.r.Waker.Settle(p.r.wakerKey(p.key), version, p.secretVersion)
	}
}

// resumeFromBookmark reports whether the last controller has settled the workload as it is. It then follows the workload as a pass would.
func (p *pass) resumeFromBookmark(ctx context.Context) bool {
	w, trial := p.current, *p
	key := p.r.wakerKey(p.key)
	if !p.intent.Adopted || !p.r.Waker.MayResume(ctx, key) {
		return false
	}
	if trial.findRecipes(ctx) != nil {
		return false
	}
	version, err := trial.version(ctx)
	if err != nil {
		return false
	}
	secretVersion, resumed := p.r.Waker.Resume(key, version)
	if !resumed {
		return false
	}

	p.session.available.note(templateID(w.Name, w.template), w.templateAvailable())
	p.noteSchedule()
	for _, name := range w.secrets {
		p.r.secrets.TrackUnchecked(p.key, name, secretVersion)
	}
	return true
}

// version identifies what a pass depends on in the cluster: the workload without its pods, its Recipes, and the hash key.
func (p *pass) version(ctx context.Context) (string, error) {
	w := p.current
	inputs := []any{
		w.UID, w.Generation, w.DeletionTimestamp, w.Finalizers, w.Labels, w.observedHash, w.marked, w.Annotations[radapp.AnnotationStatus],
		p.r.Cluster, p.uses, p.report.warnings,
	}
	for _, v := range p.recipes {
		if v.recipe != nil {
			inputs = append(inputs, v.recipe.UID, v.recipe.ResourceVersion)
		}
	}
	if p.intent.Connected() {
		key, err := p.r.hashKey(ctx)
		if err != nil {
			return "", err
		}
		inputs = append(inputs, key)
	}

	sum := sha256.Sum256(marshal(inputs))
	return base64.RawStdEncoding.EncodeToString(sum[:12]), nil
}
