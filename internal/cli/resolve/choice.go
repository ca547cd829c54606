package resolve

import (
	"context"
	"slices"
	"strings"
)

// Choose sends the id of the environment that the user has chosen with every later request, so that the server refuses effects
// outside it. A text that is no such id chooses nothing.
func (res *Resolver) Choose(environment string) {
	if !res.AllEnvironments && isEnvironmentID(environment) {
		res.API.LimitTo(environment)
	}
}

// FindSubject is [Resolver.Find] for what a command acts on. If that is a change, and --environment or the current environment has
// selected the resource, it calls [Resolver.Choose].
func (res *Resolver) FindSubject(ctx context.Context, f Filter, ref Ref, kinds ...Kind) (Resource, error) {
	r, err := res.Find(ctx, f, ref, kinds...)
	if err != nil || f.ReadOnly {
		return r, err
	}

	chosen := f.Environment
	if chosen == "" && ref.ID.IsZero() {
		chosen, err = res.ImpliedEnvironment(f)
	}
	for _, id := range r.Environments {
		if chosen != "" && SameEnvironment(id, chosen) {
			res.Choose(id)
		}
	}
	return r, err
}

// SameEnvironment reports whether the value of a file, which is an id or a name, agrees with that of --environment.
func SameEnvironment(value, flag string) bool {
	if isID(value) {
		return hasNamed([]string{value}, flag)
	}
	return strings.EqualFold(value, flag[strings.LastIndexByte(flag, '/')+1:])
}

// excludeOthers takes what is in other environments than the current one out of the results of a search.
func (s *search) excludeOthers(current string) {
	isOther := func(r Resource) bool { return len(r.Environments) > 0 && !hasNamed(r.Environments, current) }
	for _, r := range keep(s.found, isOther) {
		s.elsewhere, s.otherEnvironment = append(s.elsewhere, r), r.EnvironmentName()
	}
	s.found = slices.DeleteFunc(s.found, isOther)
}
