package record

import (
	"slices"

	"github.com/radial-project/radial/internal/product"
)

// HoldsBackups reports whether a volume was that of the backups of a server whose data is on other volumes.
func (r *Record) HoldsBackups(v Volume) bool { return r.IsBackupClaim(r.ClaimOf(v)) }

// IsBackupClaim is [Record.HoldsBackups] for a claim.
func (r *Record) IsBackupClaim(c Claim) bool {
	isBackupOf := func(s StatefulSet) bool {
		return s.NamespaceID == c.NamespaceID && product.Backup.NameFor(s.Name) == c.Name
	}
	return c.Set == "" && !c.Mounted && slices.ContainsFunc(r.Sets, isBackupOf)
}
