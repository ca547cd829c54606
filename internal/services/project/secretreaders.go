package project

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
)

// secretReaders returns the entries of a secret that each service of a project reads.
func (s *Service) secretReaders(ctx context.Context, project, secret string) (map[string][]string, error) {
	found, err := s.listAll(ctx, GroupID(project), typeService)
	readers := map[string][]string{}
	for _, stored := range found {
		d, err := serviceOf(stored)
		if err != nil {
			return nil, err
		}
		for _, e := range d.Env {
			if ref, name := e.SecretKeyRef, stored.ID.Name(); ref != nil && ref.Name == secret {
				readers[name] = append(readers[name], ref.Key)
			}
		}
	}
	return readers, err
}

// warnOfRemovedEntries names the services that read an entry which a change removes.
func (s *Service) warnOfRemovedEntries(ctx context.Context, project, secret string, change map[string]entryChange) ([]string, error) {
	if !slices.ContainsFunc(slices.Collect(maps.Values(change)), func(c entryChange) bool { return c.remove }) {
		return nil, nil
	}

	readers, err := s.secretReaders(ctx, project, secret)
	var warnings []string
	for _, service := range slices.Sorted(maps.Keys(readers)) {
		for _, entry := range slices.Compact(slices.Sorted(slices.Values(readers[service]))) {
			if change[entry].remove {
				warnings = append(warnings, fmt.Sprintf("service %q reads the removed entry %s, so its new pods cannot start: "+
					"set the entry again, or apply the service without it", service, entry))
			}
		}
	}
	return warnings, err
}

// warnOfMissingEntries names the variables of a service that no secret of its project provides.
func warnOfMissingEntries(p project, service arm.ServiceSpec) (warnings []string) {
	for _, e := range service.Env {
		ref := e.SecretKeyRef
		if ref == nil {
			continue
		}
		switch i := slices.IndexFunc(p.Secrets, func(secret v1alpha1.ProjectSecret) bool { return secret.Name == ref.Name }); {
		case i < 0:
			warnings = append(warnings, fmt.Sprintf("%s reads the secret %q, which the project has not declared: "+
				"unless a Recipe writes that Secret, declare it with radial projects secrets set", e.Name, ref.Name))
		case !slices.Contains(p.Secrets[i].Entries, ref.Key):
			warnings = append(warnings, fmt.Sprintf("%s reads the entry %s, which the secret %q lacks, so new pods cannot start: "+
				"correct the key, or add the entry with radial projects secrets set", e.Name, ref.Key, ref.Name))
		}
	}
	return warnings
}
