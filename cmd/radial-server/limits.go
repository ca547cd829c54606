package main

import (
	"context"
	"log/slog"
	"time"

	"github.com/spf13/pflag"

	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/platform/config"
	"github.com/radial-project/radial/internal/store"
)

// limits holds the flags that limit what one tenant or caller can consume.
type limits struct {
	storage  config.Size
	requests uint32
}

func (l *limits) addFlags(f *pflag.FlagSet) {
	l.storage = quota.DefaultStorage
	f.Var(&l.storage, "tenant-storage-quota",
		"maximum `size` of the data that one namespace or caller may store; 0 is no limit; ignored in developer mode")
	f.Uint32Var(&l.requests, "max-requests-per-caller", quota.DefaultRequests,
		"`number` of requests that one caller may have in progress; the limits of long polls, streams and previews scale with it; 0 is no limit")
}

// wrapStore applies the storage quota to a store.
func (l limits) wrapStore(ctx context.Context, s store.Store, developerMode bool, log *slog.Logger) *quota.Store {
	if developerMode {
		l.storage = 0
	}
	return quota.NewStore(ctx, s, int64(l.storage), log, time.Now)
}
