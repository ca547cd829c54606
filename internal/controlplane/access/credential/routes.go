package credential

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/seal"
)

// maxGrantBody limits the body of the actions grant and revoke.
const maxGrantBody = 8 << 10

// API holds the handlers of one cloud. Their routes name the credential in the variable {name}.
type API struct {
	s     *Service
	cloud cloudauth.Cloud
}

// API returns the handlers of a cloud.
func (s *Service) API(cloud string) API { return API{s, cloudauth.Cloud(cloud)} }

// List responds with the credentials of the cloud.
func (a API) List(w http.ResponseWriter, r *armhttp.Request) error {
	all, err := a.s.registrations(r.Context(), a.cloud)
	if err != nil {
		return err
	}
	described, err := a.s.describeWithGrants(w, r, all...)
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, map[string]any{"value": described})
}

// Get responds with one credential.
func (a API) Get(w http.ResponseWriter, r *armhttp.Request) error {
	stored, err := a.s.registration(r.Context(), a.cloud, r.Vars["name"])
	if err != nil {
		return err
	}
	return a.respond(w, r, stored)
}

func (a API) respond(w http.ResponseWriter, r *armhttp.Request, stored registration) error {
	described, err := a.s.describeWithGrants(w, r, stored)
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, described[0])
}

// Register creates or replaces a credential. A replaced one keeps its grants, so that its key can be rotated.
func (a API) Register(w http.ResponseWriter, r *armhttp.Request) error {
	ctx, name := r.Context(), r.Vars["name"]
	if !credentialName().MatchString(name) {
		return core.Errorf(core.CodeBadRequest, "invalid credential name %.70q: use at most 63 letters, digits and dashes", name)
	}
	body, err := armhttp.ReadPut(w, r)
	if err != nil {
		return err
	}
	c, err := parse(a.cloud, body.Properties)
	if err = cmp.Or(err, armhttp.CheckPrintable("location", body.Location)); err != nil {
		return err
	}
	id := credentialID(a.cloud, name)
	return store.Retry(ctx, "", id, func() error {
		stored, err := a.s.registration(ctx, a.cloud, name)
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return err
		}
		next := registration{Credential: c, UID: cmp.Or(stored.UID, rand.Text())}
		next.Name, next.row = cmp.Or(stored.Name, name), core.Resource{ID: id, Location: body.Location, Tags: body.Tags}
		if c.Key != "" {
			sealed, err := a.s.o.Sealer.Seal(id, seal.SecretPath(keySecret), c.Key)
			if err != nil {
				return err
			}
			next.row.Secrets, next.KeyVersion = map[string]json.RawMessage{keySecret: sealed}, rand.Text()
			if key, _ := a.s.key(stored); key == c.Key { // A missing or unreadable key counts as another one.
				next.KeyVersion = stored.KeyVersion
			}
		}
		if next.row, err = a.s.save(ctx, next.row, stored.row, next); err != nil {
			return err
		}
		return a.respond(w, r, next)
	})
}

// Unregister deletes a credential and its grants. The credential goes first, which voids the grants even if they remain.
func (a API) Unregister(w http.ResponseWriter, r *armhttp.Request) error {
	ctx, name := r.Context(), r.Vars["name"]
	return store.Retry(ctx, "", credentialID(a.cloud, name), func() error {
		stored, err := a.s.registration(ctx, a.cloud, name)
		if core.IsCode(err, core.CodeNotFound) {
			w.WriteHeader(http.StatusNoContent)
			return nil
		} else if err != nil {
			return err
		}
		grants, err := a.s.grants(ctx)
		if err = cmp.Or(err, a.s.remove(ctx, stored.row)); err != nil {
			return err
		}
		for _, g := range grants[stored.UID] {
			if err := a.s.removeGrant(ctx, g); err != nil && !core.IsCode(err, store.CodeChanged) {
				return err
			}
		}
		w.WriteHeader(http.StatusOK)
		return nil
	})
}

func readGrant(w http.ResponseWriter, r *armhttp.Request) (request arm.CredentialGrant, environment core.ID, err error) {
	body, err := armhttp.ReadLarge(w, r, maxGrantBody, armhttp.MediaJSON)
	if err == nil {
		err = armhttp.Decode(body, &request)
	}
	if err == nil {
		environment, err = parseEnvironment(request.Environment)
	}
	return request, environment, err
}

func parseEnvironment(text string) (core.ID, error) {
	id, err := core.ParseID(text)
	if err != nil || core.CheckIDLength(text) != nil || !id.IsResource() || !core.IsEnvironment(id.Type()) {
		return id, core.Errorf(core.CodeBadRequest, "environment must be the ID of an environment: see `radial env list -o json`").
			WithTarget("environment")
	}
	return id, nil
}

// Grant lets the environment in the body use a credential.
func (a API) Grant(w http.ResponseWriter, r *armhttp.Request) error {
	ctx := r.Context()
	request, id, err := readGrant(w, r)
	if err != nil {
		return err
	}
	return store.Retry(ctx, "", grantID(a.cloud, id), func() error {
		stored, err := a.s.registration(ctx, a.cloud, r.Vars["name"])
		if err != nil {
			return err
		}
		environment, err := a.s.environment(ctx, id)
		if err != nil {
			return err
		}
		current, earlier, ok, err := a.s.granted(ctx, a.cloud, environment)
		if err != nil {
			return err
		}
		if ok && current.UID != stored.UID {
			return core.Errorf(core.CodeConflict, "environment %s already has the credential %q for %s: revoke it first with `%s`",
				id, current.Name, a.cloud.Title(), command("revoke", a.cloud, current.Name, id))
		}
		next := grant{
			Cloud: a.cloud, Environment: environment.ID, Account: accountOf(environment), Credential: stored.Name, CredentialUID: stored.UID,
			AllowTemplates: request.AllowTemplates,
		}
		row := core.Resource{ID: grantID(a.cloud, id), Status: store.RecordOwner{Resource: environment.ID, Time: a.s.o.Now()}.Status()}
		if _, err := a.s.save(ctx, row, earlier.row, next); err != nil {
			return err
		}
		a.s.removeUnusedAccount(ctx, earlier)
		return a.respond(w, r, stored)
	})
}

// Revoke takes a credential from the environment in the body, which need not exist any more.
func (a API) Revoke(w http.ResponseWriter, r *armhttp.Request) error {
	ctx := r.Context()
	_, id, err := readGrant(w, r)
	if err != nil {
		return err
	}
	return store.Retry(ctx, "", grantID(a.cloud, id), func() error {
		stored, err := a.s.registration(ctx, a.cloud, r.Vars["name"])
		if err != nil {
			return err
		}
		g, err := a.s.grant(ctx, a.cloud, id)
		if err == nil && g.CredentialUID != stored.UID {
			err = core.Errorf(core.CodeNotFound, "the credential %q for %s is not granted to environment %s: see `radial credential list`",
				stored.Name, a.cloud.Title(), id)
		}
		if err == nil {
			err = a.s.removeGrant(ctx, g)
		}
		if err != nil {
			return err
		}
		return a.respond(w, r, stored)
	})
}

func (s *Service) removeGrant(ctx context.Context, g grant) error {
	err := s.remove(ctx, g.row)
	if err == nil {
		s.removeUnusedAccount(ctx, g)
	}
	return err
}

// removeUnusedAccount deletes the ServiceAccount of a former grant unless another grant has it. An account that remains
// allows nothing, and one that is deleted too early is created again by the next run.
func (s *Service) removeUnusedAccount(ctx context.Context, former grant) {
	for _, cloud := range arm.Clouds() {
		if g, err := s.grant(ctx, cloudauth.Cloud(cloud), former.Environment); err != nil || g.Account == former.Account {
			return
		}
	}
	if err := s.o.Issuer.Remove(ctx, former.Account); err != nil {
		s.o.Log.Warn("cannot delete the ServiceAccount of an environment without credentials", "error", err.Error())
	}
}

// EnvironmentIdentity responds with the identity of the environment in the query parameter environment.
func (s *Service) EnvironmentIdentity(w http.ResponseWriter, r *armhttp.Request) error {
	id, err := parseEnvironment(r.Query("environment"))
	if err != nil {
		return err
	}
	environment, err := s.environment(r.Context(), id)
	if err != nil {
		return err
	}
	identity := arm.CloudIdentity{
		Subject: s.subject(accountOf(environment)), Cluster: s.o.Cluster, Issuer: s.issuerIfKnown(r.Context()), Credentials: []arm.Credential{},
	}
	for _, cloud := range arm.Clouds() {
		stored, g, ok, err := s.granted(r.Context(), cloudauth.Cloud(cloud), environment)
		if err != nil {
			return err
		} else if ok {
			identity.Credentials = append(identity.Credentials, s.describe(stored, g))
		}
	}
	s.addIssuer(w, r, identity.Credentials)
	return armhttp.WriteJSON(w, http.StatusOK, identity)
}

// describeWithGrants returns credentials with the grants whose environments still exist.
func (s *Service) describeWithGrants(w http.ResponseWriter, r *armhttp.Request, all ...registration) ([]arm.Credential, error) {
	grants, err := s.grants(r.Context())
	if err != nil {
		return nil, err
	}
	described := []arm.Credential{}
	for _, stored := range all {
		var valid []grant
		for _, g := range grants[stored.UID] {
			environment, err := s.environment(r.Context(), g.Environment)
			if core.IsCode(err, core.CodeNotFound) {
				continue
			}
			if err = cmp.Or(err, budget.From(r.Context()).Charge(budget.OfJSON(g.row.Properties))); err != nil {
				return nil, err
			}
			if g.Account == accountOf(environment) {
				valid = append(valid, g)
			}
		}
		slices.SortFunc(valid, func(a, b grant) int { return strings.Compare(a.Environment.Key(), b.Environment.Key()) })
		described = append(described, s.describe(stored, valid...))
	}
	s.addIssuer(w, r, described)
	return described, nil
}

// describe returns a credential as the API shows it, which is without its key.
func (s *Service) describe(r registration, grants ...grant) arm.Credential {
	path := arm.CredentialsPath(string(r.Cloud))
	plane, resourceType, _ := strings.Cut(strings.TrimPrefix(path, "/planes/"), "/providers/")
	c := arm.Credential{
		ID: path + "/" + r.Name, Name: r.Name, Type: resourceType, Location: r.row.Location, Tags: r.row.Tags,
		Properties: arm.CredentialProperties{
			Kind: r.Kind, TenantID: r.TenantID, ClientID: r.ClientID, RoleARN: r.RoleARN, AccessKeyID: r.AccessKeyID, Provider: r.Provider,
			ServiceAccount: r.ServiceAccount, Cloud: string(r.Cloud), Audience: s.signIn.Audience(r.Credential),
			Storage: &arm.CredentialStorage{Kind: "Internal", SecretName: strings.ReplaceAll(plane, "/", "-") + "-" + strings.ToLower(r.Name)},
		},
	}
	for _, g := range grants {
		c.Properties.Grants = append(c.Properties.Grants,
			arm.CredentialGrant{Environment: g.Environment.String(), AllowTemplates: g.AllowTemplates, Subject: s.subject(g.Account)})
	}
	return c
}

// addIssuer sets the issuer of the federated credentials. If the cluster does not answer, the response has a warning instead.
func (s *Service) addIssuer(w http.ResponseWriter, r *armhttp.Request, credentials []arm.Credential) {
	var issuer string
	for i := range credentials {
		p := &credentials[i].Properties
		if p.Audience == "" {
			continue
		}
		if issuer == "" {
			var err error
			if issuer, err = s.o.Issuer.URL(r.Context()); err != nil {
				armhttp.Warn(w, err.Error())
				return
			}
		}
		p.Issuer = issuer
	}
}

// Routes registers the routes of cloud credentials. A credential gives access beyond any group, so all of them are
// for the Owners of the plane.
func (s *Service) Routes(add auth.AddRoute) {
	owners := auth.PlaneAdministration
	for _, cloud := range arm.Clouds() {
		api, path := s.API(cloud), strings.TrimPrefix(arm.CredentialsPath(cloud), "/")
		add(path, auth.Methods{"GET": owners.ToSystem(api.List).As(quota.Lists)})
		add(path+"/{name}", auth.Methods{
			"GET":    owners.ToSystem(api.Get),
			"PUT":    owners.ToSystem(api.Register).Within(boundary.Exempt),
			"DELETE": owners.ToSystem(api.Unregister).Within(boundary.Exempt),
		})
		add(path+"/{name}/grant", auth.Methods{"POST": owners.ToSystem(api.Grant).Within(boundary.Exempt)})
		add(path+"/{name}/revoke", auth.Methods{"POST": owners.ToSystem(api.Revoke).Within(boundary.Exempt)})
	}
	add(strings.TrimPrefix(arm.CloudIdentityPath, "/"),
		auth.Methods{"GET": auth.AtQuery("environment", auth.Read).ToSystem(s.EnvironmentIdentity)})
}
