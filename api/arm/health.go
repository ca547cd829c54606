package arm

// HealthPath is the path of a [HealthList]. It has the application or the resource in the query parameter id. Without
// one, it has all applications that the caller may read, or those with the query parameter name, and no members. With the
// header Prefer: wait=SECONDS, the response is delayed while the list has the revision in the query parameter after.
const HealthPath = "/planes/radius/local/providers/System.Resources/health"

// HealthList is the response of [HealthPath].
type HealthList struct {
	Value []HealthReport `json:"value"`
	// Pending describes the annotated workloads and the Recipes that name the application in id or name, and whose latest
	// version its health does not reflect yet.
	Pending []string `json:"pending,omitempty"`
	// Failures has those entries of Pending whose object has failed, so that it is not registered until somebody acts.
	Failures []string `json:"failures,omitempty"`
	// Revision changes whenever another field does.
	Revision string `json:"revision"`
}

// HealthReport is the health of an application or a resource, as far as the caller may see what it depends on.
type HealthReport struct {
	ID string `json:"id"`
	// Health and Reason are as in [TopologyNode.OverallHealth].
	Health string `json:"health"`
	Reason string `json:"reason,omitempty"`
	// Stopped is as in [TopologyNode.Stopped].
	Stopped bool `json:"stopped,omitempty"`
	// Members are the workloads and the resources of an application, ordered by name.
	Members []MemberHealth `json:"members,omitempty"`
}

// MemberHealth is the health of a member of an application. Its fields are those of a [TopologyNode].
type MemberHealth struct {
	ID        string `json:"id"`
	Name      string `json:"name"`
	Type      string `json:"type"`
	Layer     string `json:"layer"`
	Cluster   string `json:"cluster,omitempty"`
	Namespace string `json:"namespace,omitempty"`
	Owner     string `json:"owner,omitempty"`
	Health    string `json:"health"`
	Reason    string `json:"reason,omitempty"`
	Detail    string `json:"detail,omitempty"`
	Stopped   bool   `json:"stopped,omitempty"`
	// Image is that of the container with the member's name, or else of its first one.
	Image *ContainerImage `json:"image,omitempty"`
}
