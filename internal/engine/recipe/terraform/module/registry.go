package module

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"

	"github.com/hashicorp/go-version"

	"github.com/radial-project/radial/internal/runtime/budget"
)

// locate asks a module registry where the newest matching version is stored, and also returns that version.
func (f *Fetcher) locate(ctx context.Context, s source, r Request) (_ source, selected string, _ error) {
	host := cmp.Or(s.url.Host, f.o.Registry)
	u := &url.URL{Scheme: "https", Host: host, Path: "/.well-known/terraform.json"}
	if r.PlainHTTP {
		u.Scheme = "http"
	}
	data, _, err := f.get(ctx, u, r, host)
	if err != nil {
		return s, "", err
	}
	var services struct {
		Modules string `json:"modules.v1"`
	}
	_ = json.Unmarshal(data, &services)
	if u, err = u.Parse(services.Modules); err != nil || services.Modules == "" {
		return s, "", fmt.Errorf("%s is not a module registry: for an OCI registry, start the address with oci://", host)
	}
	if data, _, err = f.get(ctx, u.JoinPath(s.url.Path, "versions"), r, host); err != nil {
		return s, "", err
	}
	if selected, err = selectVersion(data, s.version); err != nil {
		return s, "", err
	}
	u = u.JoinPath(s.url.Path, selected, "download")
	data, header, err := f.get(ctx, u, r, host)
	if err != nil {
		return s, "", err
	}
	var body struct{ Location string }
	_ = json.Unmarshal(data, &body)
	s, err = forwarded(u, cmp.Or(body.Location, header.Get("X-Terraform-Get")), s.dir)
	return s, selected, err
}

// selectVersion returns the newest version in a registry's list that meets a constraint.
func selectVersion(list []byte, constraint string) (string, error) {
	constraints, err := version.NewConstraint(cmp.Or(constraint, ">= 0"))
	if err != nil {
		return "", fmt.Errorf("%q is neither a version nor a constraint such as ~> 1.2", constraint)
	}
	var body struct {
		Modules []struct{ Versions []struct{ Version string } }
	}
	if budget.OfJSON(list) > budget.MaxStructure || json.Unmarshal(list, &body) != nil || len(body.Modules) == 0 {
		return "", errors.New("the registry did not return a list of versions")
	}
	var newest *version.Version
	for _, entry := range body.Modules[0].Versions {
		if v, err := version.NewVersion(entry.Version); err == nil && constraints.Check(v) && (newest == nil || v.GreaterThan(newest)) {
			newest = v
		}
	}
	if newest == nil {
		return "", fmt.Errorf("the registry has no version %s: publish it, or correct the recipe's template version", constraints)
	}
	return newest.Original(), nil
}
