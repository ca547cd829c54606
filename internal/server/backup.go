package server

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/store/backup"
)

// backupInstallation identifies this installation by its cluster, which neither a restore nor a copied volume brings along. A cluster
// that does not answer prevents no backup, whose installation is then unknown.
func (s *Server) backupInstallation(ctx context.Context) backup.Installation {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()

	cluster, err := s.connectCluster(ctx, cmp.Or(s.o.Deployments.Base.Cluster, core.LocalCluster))
	if errors.Is(err, extension.ErrUnknownCluster) {
		return backup.AtAddress(s.o.StoreAddress)
	} else if err != nil {
		return ""
	}
	fingerprint, _ := cluster.ConfigID(ctx) // It is empty after an error.
	return backup.InCluster(fingerprint)
}
