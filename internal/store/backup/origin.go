package backup

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"
)

// Installation tells apart the running copies of one store, such as production and a drill. It has the form KIND:ID, and is empty if it
// is not known.
type Installation string

// InCluster returns the installation of a server in the cluster with a fingerprint, which may be empty.
func InCluster(fingerprint string) Installation {
	if fingerprint == "" {
		return ""
	}
	return newInstallation("cluster", fingerprint)
}

// AtAddress returns the installation of a store that is known only by its address.
func AtAddress(address string) Installation { return newInstallation("address", address) }

func newInstallation(kind, id string) Installation {
	return Installation(fmt.Sprintf("%s:%.6x", kind, sha256.Sum256([]byte(id))))
}

func (i Installation) kind() string {
	kind, _, _ := strings.Cut(string(i), ":")
	return kind
}

// Origin says where a backup came from. A zero field is not known, so two origins may be neither the same nor different.
type Origin struct {
	// StoreCreated identifies the store. It is the time of its first keyset, whose record no rotation, restore or move changes or
	// removes, and with which the backups of every release begin.
	StoreCreated time.Time
	Installation Installation
}

// ReadStart reads only the start of a backup, so its summary has no digest.
func ReadStart(from io.Reader) (Summary, error) {
	r, err := newReader(from)
	if err != nil {
		return Summary{}, err
	}
	if _, err := r.readRecord(); err != nil && !errors.Is(err, io.EOF) {
		return Summary{}, err
	}
	return Summary{Header: r.header, StoreCreated: r.storeCreated}, nil
}

// Same reports whether two backups are known to come from one store in one installation.
func (o Origin) Same(other Origin) bool {
	known := !o.StoreCreated.IsZero() && o.Installation != ""
	return known && o.StoreCreated.Equal(other.StoreCreated) && o.Installation == other.Installation
}

// Differs reports whether two backups are known to come from different stores or installations.
func (o Origin) Differs(other Origin) bool {
	if !o.StoreCreated.IsZero() && !other.StoreCreated.IsZero() && !o.StoreCreated.Equal(other.StoreCreated) {
		return true
	}
	return o.Installation.kind() == other.Installation.kind() && o.Installation != other.Installation
}

// String describes the origin for people.
func (o Origin) String() string {
	store, installation := "an unknown store", "an unknown installation"
	if !o.StoreCreated.IsZero() {
		store = "the store created " + o.StoreCreated.Format(time.RFC3339)
	}
	if o.Installation != "" {
		installation = "installation " + string(o.Installation)
	}
	return store + " in " + installation
}
