package arm

import (
	"encoding/json"
	"time"
)

// Provider is a namespace of resource types, as listed at /planes/radius/local/providers.
type Provider struct {
	Name          string                    `json:"name"`
	Locations     map[string]map[string]any `json:"locations"`
	ResourceTypes map[string]ResourceType   `json:"resourceTypes"`
}

// ResourceType describes one type of a [Provider].
type ResourceType struct {
	APIVersions       map[string]APIVersion `json:"apiVersions"`
	DefaultAPIVersion string                `json:"defaultApiVersion,omitempty"`
	Capabilities      []string              `json:"capabilities,omitempty"`
	Description       string                `json:"description,omitempty"`
	IconHash          string                `json:"iconHash,omitempty"`
	// ReplacesBuiltin means that a manifest has defined the type in place of a built-in one, which returns when this one is deleted.
	ReplacesBuiltin bool `json:"replacesBuiltin,omitempty"`
}

// APIVersion is one version of a [ResourceType].
type APIVersion struct {
	// Schema is the OpenAPI schema of a resource's properties, if the type has one.
	Schema json.RawMessage `json:"schema,omitempty"`
	// RulesInactive means that the x-kubernetes-validations of the schema only warn until the version is registered again.
	RulesInactive bool `json:"rulesInactive,omitempty"`
}

// AuditRecord is one authorization decision. It never contains a secret.
type AuditRecord struct {
	// Seq is the sequence number that the store assigned.
	Seq  int64     `json:"seq"`
	Time time.Time `json:"time"`
	// Principal is the authenticated caller, such as user:ann.
	Principal string `json:"principal"`
	// Action is what was requested, such as "write Applications.Core/containers", and Target is the resource's id.
	Action  string `json:"action"`
	Target  string `json:"target"`
	Allowed bool   `json:"allowed"`
	// Reason is the role assignment or the rule that decided.
	Reason string `json:"reason,omitempty"`
	// Source is the caller's address, and Request is the request's id in the server's log.
	Source  string `json:"source,omitempty"`
	Request string `json:"request,omitempty"`
}

// Keysets describe the keysets that encrypt stored secrets. They contain no key material.
type Keysets struct {
	Versions []KeysetVersion `json:"versions"`
	// Waiting lists the running replicas that have not loaded the newest version.
	Waiting []string `json:"waiting,omitempty"`
	// Key is the location of the key that encrypts the keysets.
	Key string `json:"key"`
}

// KeysetVersion is one version of the keyset.
type KeysetVersion struct {
	Version int64     `json:"version"`
	State   string    `json:"state"`
	Created time.Time `json:"created"`
	Changed time.Time `json:"changed"`
}
