package dataloss

import (
	"bytes"
	"slices"
	"strings"
	"unicode"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Location says where an object has its data.
type Location int

const (
	// Nowhere is the location for the objects that have no row in [Kinds].
	Nowhere Location = iota
	// InVolumes means claims that Radial knows how to bring back.
	InVolumes
	// WithOperator means that the object may own claims. Radial keeps their volumes, but does not know how they return.
	WithOperator
	// Outside means a server or a cloud, where deleting the object destroys the data for good.
	Outside
)

// Kind describes the data of one kind of object.
type Kind struct {
	// Name is what the manual calls it.
	Name     string
	Location Location
	// GroupKind and Resource are set for a single kind of Kubernetes.
	GroupKind schema.GroupKind
	Resource  schema.GroupVersionResource
	// Operator is set for a custom resource whose operator Radial knows.
	Operator *Operator
	// ReturnsByName means that a later resource of the same id takes the data over by itself, also in a new namespace.
	ReturnsByName bool
}

// These are the rows of [Kinds] that Radial has whatever the operators.
var (
	Claim = Kind{
		Name: "a claim", Location: InVolumes, GroupKind: schema.GroupKind{Kind: "PersistentVolumeClaim"},
		Resource: schema.GroupVersionResource{Version: "v1", Resource: "persistentvolumeclaims"},
	}
	StatefulSet = Kind{
		Name: "a StatefulSet", Location: InVolumes, GroupKind: schema.GroupKind{Group: "apps", Kind: "StatefulSet"},
		Resource: schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "statefulsets"},
	}
	UnknownOperator = Kind{Name: "an unknown operator", Location: WithOperator}
	SharedDatabase  = Kind{Name: "a database on a shared server", Location: Outside, ReturnsByName: true}
	CloudResource   = Kind{Name: "a cloud resource", Location: Outside}
)

// Kinds is the one table of what holds data. To teach every guard another operator, add its row.
var Kinds = []Kind{Claim, StatefulSet, cloudNativePG, UnknownOperator, SharedDatabase, CloudResource}

const (
	// SharedPlane is the type of the plane in the id of a database on a shared server.
	SharedPlane = "postgresql"
	// KeptDatabase is the address of such a database if its deletion leaves it on its server.
	KeptDatabase = "keptDatabase"
	// WorkspacePlane is the type of the plane in the id of a module's state. That one id covers all resources in the state.
	WorkspacePlane = "terraform"
)

// KindOf returns the row for an object of an inventory or a preview, which has an id, an address in its module, or both. It is zero
// if the object has no data of its own, or is a resource of the control plane, which answers for itself.
func KindOf(id core.ID, address string) Kind {
	switch strings.ToLower(id.Plane.Type) {
	case "kubernetes":
		return KindFor(groupKindOf(id))
	case "radius", WorkspacePlane:
		return Kind{}
	case SharedPlane:
		return SharedDatabase
	}

	if resourceType := TypeOf(id, address); resourceType != "" && OfCloudResource(resourceType).MayHoldData() {
		return CloudResource
	}
	return Kind{}
}

// KindFor is [KindOf] for a kind of Kubernetes.
func KindFor(kind schema.GroupKind) Kind {
	if row, found := rowFor(kind.String()); found {
		return row
	}

	custom := strings.Contains(kind.Group, ".") && !strings.HasSuffix(kind.Group, ".k8s.io")
	switch {
	case !custom, !Of(kind.String(), nil).MayHoldData():
		return Kind{}
	case isOfCloudOperator(kind.Group):
		return CloudResource
	}
	return UnknownOperator
}

// rowFor finds the row of a single kind, which has the form "StatefulSet.apps".
func rowFor(kind string) (Kind, bool) {
	name, group, _ := strings.Cut(kind, ".")
	for _, row := range Kinds {
		if name != "" && strings.EqualFold(row.GroupKind.Kind, name) && strings.EqualFold(row.GroupKind.Group, group) {
			return row, true
		}
	}
	return Kind{}, false
}

func groupKindOf(id core.ID) schema.GroupKind {
	group, kind, _ := strings.Cut(id.Type(), "/")
	if strings.EqualFold(group, "core") {
		group = ""
	}
	return schema.GroupKind{Group: group, Kind: kind}
}

// WithVolumes returns the rows whose data is [InVolumes].
func WithVolumes() []Kind {
	return slices.DeleteFunc(slices.Clone(Kinds), func(k Kind) bool { return k.Location != InVolumes })
}

// MayHaveVolumes reports whether an id is that of an object whose data is [InVolumes].
func MayHaveVolumes(id core.ID) bool { return KindOf(id, "").Location == InVolumes }

// IsCustom reports whether the objects of a kind are custom resources that may own claims.
func (k Kind) IsCustom() bool { return k.Operator != nil || k.Location == WithOperator }

// DestroysOutside reports whether the deletion of an object destroys data outside the cluster.
func DestroysOutside(id core.ID, address string) bool {
	kind := KindOf(id, address)
	return kind.Location == Outside && (kind != SharedDatabase || address != KeptDatabase)
}

// typeOfCustomResource matches a type such as "example.com/Database@v1" in a template, and captures its group and its kind.
var typeOfCustomResource = lazyregexp.New(`"([a-z0-9-]+(?:\.[a-z0-9-]+)+)/(\w+)(?:@v\w+)?"`)

// MayDeclareVolumes reports whether the text of a template names a kind whose volumes Radial keeps.
func MayDeclareVolumes(template []byte) bool {
	lower := bytes.ToLower(template)
	for _, kind := range WithVolumes() {
		if !kind.IsCustom() && bytes.Contains(lower, []byte(strings.ToLower(kind.GroupKind.Kind))) {
			return true
		}
	}

	return slices.ContainsFunc(typeOfCustomResource().FindAllSubmatch(template, -1), func(match [][]byte) bool {
		isKind := unicode.IsUpper(rune(match[2][0])) // The keys of labels have the same form.
		return isKind && KindFor(schema.GroupKind{Group: string(match[1]), Kind: string(match[2])}).IsCustom()
	})
}
