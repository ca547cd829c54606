package adoption

import (
	"encoding/json"
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/connection"
)

// The controller remembers the newest data of each Recipe that the server has given to a namespace, for the time in which the
// server or the Recipe cannot provide any. Every connection Secret says where its data came from, so a new process finds it again.
// Data is only ever recalled in the namespace that received it.

// annotationDeliveries says from which Recipes and specs the data of the Secret came, and when.
//
//radial:annotation on connection Secrets; by the controller
const annotationDeliveries = "radapp.io/deliveries"

// maxDeliveriesBytes keeps the annotation well within Kubernetes' limit. The data of a Secret without it is not recalled.
const maxDeliveriesBytes = 128 << 10

// delivery is the data of one Recipe as the server has returned it. It is immutable.
type delivery struct {
	Recipe string `json:"recipe"`
	// RecipeUID is left out of the record of a retained hook, whose successor takes its resource over in every release.
	RecipeUID  types.UID   `json:"uid,omitempty"`
	Spec       specDigest  `json:"spec"`
	ReadAt     time.Time   `json:"readAt"`
	Properties []string    `json:"properties,omitempty"`
	Grants     []arm.Grant `json:"grants,omitempty"`
	// InCluster means that no cloud role applies to the resource. It is recorded only for a connection that asks for roles.
	InCluster bool `json:"inCluster,omitempty"`
	// ProviderSecret is the cloud provider's Secret with the key among the values, if there is one.
	ProviderSecret string `json:"providerSecret,omitempty"`

	// values is nil if there is no usable data, and revoked means that the server has denied access to it.
	values  map[string]any
	revoked bool
	// fromSecret means that the delivery was read from a Secret, and not from the server.
	fromSecret bool
	// abandoned holds the moves to empty volumes that the server has reported with the data.
	abandoned []arm.Abandonment
}

func (d delivery) usable() bool { return d.values != nil }

// isOf reports whether the data is that of a Recipe, or of a hook that it has succeeded.
func (d delivery) isOf(recipe *radapp.Recipe) bool {
	if d.RecipeUID == "" {
		return isRetainedHook(recipe) && d.Recipe == client.ObjectKeyFromObject(recipe).String()
	}
	return d.RecipeUID == recipe.UID
}

// newerThan ranks an answer of the server to this process above any Secret, whose time may come from another clock.
func (d delivery) newerThan(other delivery) bool {
	if d.fromSecret != other.fromSecret {
		return other.fromSecret
	}
	return d.ReadAt.After(other.ReadAt)
}

// deliveryRecord is the content of [annotationDeliveries]. Whoever can write the Secret can forge it, so it grants nothing.
type deliveryRecord struct {
	Connections map[string]delivery `json:"connections,omitempty"`
	// Identity is the cloud identity that the workload with the UID Workload had at WrittenAt.
	Identity  *arm.WorkloadIdentity `json:"identity,omitempty"`
	Workload  types.UID             `json:"workload,omitempty"`
	WrittenAt time.Time             `json:"writtenAt,omitzero"`
}

// recordOf returns the deliveries of a connection Secret with their values. It is empty if the annotation is missing or invalid.
func recordOf(s *corev1.Secret) (record deliveryRecord) {
	if json.Unmarshal([]byte(s.Annotations[annotationDeliveries]), &record) != nil {
		return deliveryRecord{}
	}
	for name, d := range record.Connections {
		d.values = valuesIn(s, name, d.Properties)
		d.fromSecret = true
		record.Connections[name] = d
	}
	return record
}

// valuesIn returns the properties of a connection, or nil if the Secret lacks one, as it does after a collision of variables.
func valuesIn(s *corev1.Secret, name string, properties []string) map[string]any {
	values := map[string]any{}
	for _, property := range properties {
		value, ok := s.Data[connection.VariableName(name, property)]
		if !ok {
			return nil
		}
		values[property] = string(value)
	}
	return values
}

func (r deliveryRecord) encode() string {
	if text := marshal(r); len(text) <= maxDeliveriesBytes {
		return string(text)
	}
	return "{}"
}

// withoutTimes returns what must differ for a record to be written again.
func (r deliveryRecord) withoutTimes() string {
	r.WrittenAt = time.Time{}
	r.Connections = maps.Clone(r.Connections)
	for name, d := range r.Connections {
		d.ReadAt = time.Time{}
		r.Connections[name] = d
	}
	return r.encode()
}

// deliveryRecord describes the data that this pass injects.
func (p *pass) deliveryRecord() deliveryRecord {
	record := deliveryRecord{Connections: map[string]delivery{}}
	for _, v := range p.recipes {
		if v.source != kept && isRetainedHook(v.recipe) {
			v.data.RecipeUID = ""
		}
		v.data.InCluster = ignoresRoles(p.intent, v)
		record.Connections[v.Name] = v.data
	}

	if id := p.access.identity; id != nil {
		record.Identity = id
		record.Workload = p.current.UID
		record.WrittenAt = p.r.now()
	}
	return record
}

// isRecordedIn reports whether a Secret already says where the data of this pass came from.
func (p *pass) isRecordedIn(s *corev1.Secret) bool {
	return recordOf(s).withoutTimes() == p.deliveryRecord().withoutTimes()
}
