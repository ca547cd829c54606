package arm

import "time"

// DeletedPath is the path of a [DeletedList]. GET lists the data that can be recovered, as far as the caller may see it. The query
// parameter id limits it to a resource, a stack, a resource group or an environment.
//
// POST DeletedPath/NAME/undelete starts the operation that brings an entry back, and responds with 202 and its headers.
// Its query parameter volume, which may be repeated, chooses among the volumes of an operator, or among several of one PVC.
// POST DeletedPath/NAME/expunge deletes its data for good. It fails with PurgeInProgress while a cloud is still at work.
// POST DeletedPath/NAME/forget gives up its data outside the cluster without destroying it.
const DeletedPath = "/planes/radius/local/providers/System.Resources/deletedResources"

// RecoveryPath is the path of [RecoverySettings].
const RecoveryPath = "/planes/radius/local/providers/System.Resources/recovery"

// OutlookPath is the path of a [DeletionOutlook]. Its query parameter id names a resource, a stack, an application, an environment
// or a resource group.
const OutlookPath = RecoveryPath + "/outlook"

// DeletedList is the response of [DeletedPath], with the newest entry first.
type DeletedList struct {
	Value []DeletedResource `json:"value"`
	// Bytes is the capacity of all volumes in the list.
	Bytes int64 `json:"bytes"`
	// Unreachable names the clusters whose volumes could not be listed.
	Unreachable []string `json:"unreachable,omitempty"`
	// Restricted reports that the caller may not see every entry. It does not depend on whether there are others.
	Restricted bool `json:"restricted,omitempty"`
}

// DeletedResource holds the data that a resource or a stack has lost together. It never contains a secret.
type DeletedResource struct {
	// Name identifies the entry. ResourceID is the resource or the stack that the data returns to.
	Name        string `json:"name"`
	ResourceID  string `json:"resourceId"`
	Environment string `json:"environment,omitempty"`
	Owner       *Owner `json:"owner,omitempty"`
	// Recipe is the template, module or chart that last ran with the data.
	Recipe string `json:"recipe,omitempty"`
	// CreateTime is when the oldest of the volumes was created, and DeleteTime when the last one lost its claim.
	CreateTime time.Time `json:"createTime,omitzero"`
	DeleteTime time.Time `json:"deleteTime"`
	// PurgeTime is when the first of the volumes expires. It is absent if they stay until somebody purges them.
	PurgeTime time.Time       `json:"purgeTime,omitzero"`
	Bytes     int64           `json:"bytes"`
	Volumes   []DeletedVolume `json:"volumes"`
	// Outside is set, in the place of volumes, for data outside the cluster.
	Outside *OutsideData `json:"outside,omitempty"`
	// KeptBecause says why the entry does not expire at present, if it otherwise would.
	KeptBecause string `json:"keptBecause,omitempty"`
	// ExpiresSoon announces that data which was in use is destroyed within a day. Expiring is set too if its environment keeps data,
	// where that is a warning.
	ExpiresSoon bool `json:"expiresSoon,omitempty"`
	Expiring    bool `json:"expiring,omitempty"`
	// Displaced reports that the data has made way for an undeletion.
	Displaced bool `json:"displaced,omitempty"`
	// Exists reports that a resource has the id now. Its volumes enter the recovery window if the entry's replace them.
	Exists bool `json:"exists,omitempty"`
	// RecordLost reports that only the volumes are left. The entry cannot be undeleted, and its environment is not known.
	RecordLost bool `json:"recordLost,omitempty"`
	// CannotUndelete says why the caller cannot bring the entry back, if that is so.
	CannotUndelete string `json:"cannotUndelete,omitempty"`
	// CannotPurge says who may purge the entry, if the caller may not.
	CannotPurge string `json:"cannotPurge,omitempty"`
}

// OutsideData is what a deleted resource still has in a cloud or on a shared server. It runs, and costs money, until it is purged.
type OutsideData struct {
	Objects []string `json:"objects"`
	// Forgotten means that Radial never destroys it. The entry only keeps its state and its passwords.
	Forgotten bool `json:"forgotten,omitempty"`
	// Failure says why the last attempt to destroy it has failed.
	Failure string `json:"failure,omitempty"`
}

// DeletedVolume is a PersistentVolume whose claim was deleted.
type DeletedVolume struct {
	Name      string `json:"name"`
	Cluster   string `json:"cluster"`
	Namespace string `json:"namespace"`
	Claim     string `json:"claim"`
	Bytes     int64  `json:"bytes"`
	// Retained reports that the volume's own reclaim policy is Retain. It never expires, and a purge only takes it off the list.
	Retained bool `json:"retained,omitempty"`
	// Spare reports that the volume is that of a replica. An undeletion leaves it in the list, unless it names it.
	Spare bool `json:"spare,omitempty"`
}

// Undo says whether the deletion of an object with data can be undone.
type Undo struct {
	// Seconds is how long after the deletion it can be undone. It is 0 if it cannot, and Reason then says why.
	Seconds int64  `json:"seconds,omitempty"`
	Reason  string `json:"reason,omitempty"`
	// Running means that the object is destroyed only after that time, and costs money until then.
	Running bool `json:"running,omitempty"`
}

// DeletionOutlook says what a deletion would do to data.
type DeletionOutlook struct {
	Objects []ObjectOutlook `json:"objects"`
	// Entries has the names that the deleted data would have in a [DeletedList].
	Entries []string `json:"entries,omitempty"`
	// Omitted is the number of further resources, which were not examined.
	Omitted int `json:"omitted,omitempty"`
}

// ObjectOutlook is an object with data. Undo is absent if the deletion leaves the object in place.
type ObjectOutlook struct {
	ID   string `json:"id"`
	Undo *Undo  `json:"undo,omitempty"`
	// RetainedVolume names the volume of a claim if its own reclaim policy is Retain, so that no purge deletes it.
	RetainedVolume string `json:"retainedVolume,omitempty"`
}

// RecoverySettings describes the recovery window of the environments that the caller may read.
type RecoverySettings struct {
	// DefaultSeconds is the window of an environment that sets none. 0 means off.
	DefaultSeconds int64                 `json:"defaultSeconds"`
	Environments   []EnvironmentRecovery `json:"environments"`
}

// EnvironmentRecovery is the recovery window of one environment.
type EnvironmentRecovery struct {
	ID      string `json:"id"`
	Seconds int64  `json:"seconds"`
	// Inherited reports that the environment has the installation's default.
	Inherited bool `json:"inherited,omitempty"`
	// Unpermitted names the clusters of the environment in which the server may not change volumes.
	Unpermitted []string `json:"unpermitted,omitempty"`
	// OverLimit is set while the kept volumes exceed the size limit. Nothing is deleted because of that.
	OverLimit *RecoveryExcess `json:"overLimit,omitempty"`
	// Refused has the ids of the readable resources that stay as they are, because their next run would lose data.
	Refused []string `json:"refused,omitempty"`
}

// RecoveryExcess is the condition of an environment whose kept volumes exceed its size limit.
type RecoveryExcess struct {
	Bytes    int64 `json:"bytes"`
	MaxBytes int64 `json:"maxBytes"`
	// Largest has the largest of the entries that the caller may see, in descending order.
	Largest []DeletedResource `json:"largest,omitempty"`
}

// PlacementsPath is the path of a [PlacementList]. A controller asks it where its namespace has had the resource of a Recipe, with the
// query parameters type and name. Without both, it asks for the team of its namespace.
const PlacementsPath = RecoveryPath + "/placements"

// PlacementList has the placements of live and retained resources, followed by those of recoverable ones.
type PlacementList struct {
	Value []Placement `json:"value"`
	// Team is set only in the answer to a request for it.
	Team *NamespaceTeam `json:"team,omitempty"`
}

// Placement has the ids of a resource's environment and application.
type Placement struct {
	Environment string `json:"environment"`
	Application string `json:"application"`
	// ReturnsTo is the group of a deleted resource that gets its data back when it is written again.
	ReturnsTo string `json:"returnsTo,omitempty"`
}
