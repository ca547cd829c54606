package arm

import "time"

// DatabasePath is the path of the [Database] in the query parameter id. A resource of another kind has an empty one.
const DatabasePath = "/planes/radius/local/providers/System.Resources/database"

// Database describes a resource that stores data. Its backups are in a [BackupStatus].
type Database struct {
	// Product is the kind of server, such as PostgreSQL.
	Product string `json:"product,omitempty"`
	// Image is that of the server's first pod. Version comes from its tag, if the image is named after the product.
	Image   string `json:"image,omitempty"`
	Version string `json:"version,omitempty"`
	Disks   []Disk `json:"disks,omitempty"`
	// LastRotation is when a rotation last ended an old password. Releases before 0.6.0 did not record it.
	LastRotation time.Time `json:"lastRotation,omitzero"`
	// Clients are the resources that are connected to it. HiddenClients counts those that the caller may not see.
	Clients       []DatabaseClient `json:"clients,omitempty"`
	HiddenClients int              `json:"hiddenClients,omitempty"`
	// KeptBecause is a clause that says why a deletion would leave the data in place. If it is empty, the [DeletionOutlook] applies.
	KeptBecause string `json:"keptBecause,omitempty"`
	// Skipped says what the description lacks, and why.
	Skipped []string `json:"skipped,omitempty"`
}

// Disk is a PersistentVolumeClaim that a pod of a [Database] mounts.
type Disk struct {
	Namespace string `json:"namespace"`
	Claim     string `json:"claim"`
	// Bytes is the capacity of the claim, which is 0 until it is bound.
	Bytes int64 `json:"bytes"`
	// These say where a caller can measure the use. PodUID tells the pod from a namesake in another cluster.
	Pod       string `json:"pod"`
	PodUID    string `json:"podUid"`
	Container string `json:"container"`
	MountPath string `json:"mountPath"`
}

// DatabaseClient is a resource that is connected to a [Database].
type DatabaseClient struct {
	ID    string `json:"id"`
	Owner *Owner `json:"owner,omitempty"`
}
