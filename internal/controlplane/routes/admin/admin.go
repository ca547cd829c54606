// Package admin serves the encryption keysets, the audit log and backups.
package admin

import (
	"context"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/backup"
	"github.com/radial-project/radial/internal/store/seal"
)

// API serves the encryption keysets, the audit log and backups.
type API struct {
	Store   store.Store
	Rotator *seal.KeyRotator
	// Installation returns what a backup records of this server.
	Installation func(context.Context) backup.Installation
}

// Routes adds the routes of keysets, audit records and backups.
func (s API) Routes(add auth.AddRoute) {
	govern := auth.AtScope(auth.Govern)
	add(armhttp.SystemPattern+"/keysets", auth.Methods{"GET": govern.ToSystem(s.listKeysets).As(quota.Lists)})
	add(armhttp.SystemPattern+"/keysets/rotate", auth.Methods{"POST": govern.ToSystem(s.rotateKeysets).Within(boundary.Exempt)})
	add(armhttp.SystemPattern+"/auditrecords", auth.Methods{"GET": govern.ToSystem(s.listAudit).As(quota.Lists)})
	add(armhttp.SystemPattern+"/backup", auth.Methods{"POST": auth.Backup.ToSystem(s.backupHandler()).Within(boundary.Exempt)})
}

// backupHandler streams backups of the store. They take turns, because each occupies a connection that other requests need.
func (s API) backupHandler() armhttp.Handler {
	turn := make(chan struct{}, 1)
	return func(w http.ResponseWriter, r *armhttp.Request) error {
		select {
		case turn <- struct{}{}:
			defer func() { <-turn }()
		case <-r.Context().Done():
			return r.Context().Err()
		}

		return armhttp.WriteDownload(w, "application/gzip", func(body io.Writer) error {
			_, err := backup.Write(r.Context(), s.Store, body, time.Now(), s.Installation(r.Context()), nil)
			return err
		})
	}
}

// listKeysets returns the number, state and timestamps of each version of the data keyset, but no key material.
func (s API) listKeysets(w http.ResponseWriter, r *armhttp.Request) error {
	status, err := s.Rotator.Status(r.Context())
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, status)
}

// rotateKeysets starts a key rotation, which continues in the background, and returns 202.
func (s API) rotateKeysets(w http.ResponseWriter, r *armhttp.Request) error {
	if _, err := s.Rotator.Rotate(r.Context()); err != nil {
		return err
	}
	status, err := s.Rotator.Status(r.Context())
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusAccepted, status)
}

// listAudit returns audit records, newest first. The filters are `principal`, `id` (requests at or below that
// ID), `since` (inclusive), `until` (exclusive) and `refused=true`. Times are in RFC 3339 format.
func (s API) listAudit(w http.ResponseWriter, r *armhttp.Request) error {
	page, err := r.Page()
	if err != nil {
		return err
	}
	q := store.AuditQuery{Principal: r.Query("principal"), Limit: page.Limit, After: page.After}
	if v := r.Query("id"); v != "" {
		id, err := core.ParseID(v)
		if err != nil {
			return err
		}
		q.Target = id.String()
	}
	for name, at := range map[string]*time.Time{"since": &q.From, "until": &q.To} {
		if v := r.Query(name); v != "" {
			if *at, err = time.Parse(time.RFC3339, v); err != nil {
				return core.Errorf(core.CodeBadRequest, "invalid value for %s: %q is not a time such as 2026-01-31T12:00:00Z", name, v).WithTarget(name)
			}
		}
	}
	if v := r.Query("refused"); v != "" {
		if q.Refused, err = strconv.ParseBool(v); err != nil {
			return core.Errorf(core.CodeBadRequest, "invalid value %q for refused: must be true or false", v).WithTarget("refused")
		}
	}
	found, err := s.Store.AuditRecords(r.Context(), q)
	if err != nil {
		return err
	}
	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteListPage(w, found.Records, r.NextLink(found.Next))
}
