package arm

import "time"

// These paths show the Kubernetes objects of resources.
const (
	// ObjectsPath is the path of the [ObjectList] of the application or the resource in the query parameter id.
	ObjectsPath = "/planes/radius/local/providers/System.Resources/objects"
	// ObjectYAMLPath is the path of an [ObjectYAML]. The query parameters resource and object are the Resource and the ID
	// of a [ClusterObject].
	ObjectYAMLPath = "/planes/radius/local/providers/System.Resources/objectyaml"
	// PodLogPath is the path of a [PodLog]. It has the query parameters of [ObjectYAMLPath], and optionally container,
	// previous=true, tail and after.
	PodLogPath = "/planes/radius/local/providers/System.Resources/podlog"
)

// ObjectList has the objects that verifiably belong to some resources, and their pods.
type ObjectList struct {
	Objects []ClusterObject `json:"objects"`
	// Skipped says what the list lacks, and why.
	Skipped []string `json:"skipped,omitempty"`
	// UnreadEndpoints says why the objects may lack some of their endpoints.
	UnreadEndpoints []string `json:"unreadEndpoints,omitempty"`
}

// ClusterObject is a Kubernetes object of a resource.
type ClusterObject struct {
	// ID is the resource id of the object, and Resource that of the resource that it belongs to.
	ID       string `json:"id"`
	Resource string `json:"resource"`
	Cluster  string `json:"cluster"`
	// Namespace is empty for a cluster-scoped object.
	Namespace string `json:"namespace,omitempty"`
	Kind      string `json:"kind"`
	Name      string `json:"name"`
	// UID tells the object from a namesake in another cluster. It is empty for a Secret, which the server does not read.
	UID string `json:"uid,omitempty"`
	// Denied says why the caller may read neither the YAML nor the log of the object. It is empty if the caller may.
	Denied string `json:"denied,omitempty"`
	// Endpoints are the addresses that lead to the object: HOST:PORT for a Service, and a URL for an Ingress or a route.
	Endpoints []string `json:"endpoints,omitempty"`
	// Ports are the ports that the containers of a workload declare, and Variables the names of their connection variables.
	Ports     []int    `json:"ports,omitempty"`
	Variables []string `json:"variables,omitempty"`
	// Pod is set for a pod.
	Pod *Pod `json:"pod,omitempty"`
}

// Pod is the state of a pod.
type Pod struct {
	// Workload is the id of the listed object that controls the pod, directly or not.
	Workload string    `json:"workload"`
	Created  time.Time `json:"created"`
	Phase    string    `json:"phase"`
	Ready    bool      `json:"ready"`
	// Problem says why the pod does not run, if it has failed.
	Problem string `json:"problem,omitempty"`
	// Containers begins with the init containers. DefaultContainer is the one whose log is read if none is named.
	Containers       []PodContainer `json:"containers"`
	DefaultContainer string         `json:"defaultContainer"`
}

// PodContainer is the state of a container of a [Pod].
type PodContainer struct {
	Name string `json:"name"`
	Init bool   `json:"init,omitempty"`
	// State is Running, or the reason why the container waits or has ended, such as CrashLoopBackOff.
	State string `json:"state"`
	// Restarts is positive if the container has a previous log.
	Restarts int `json:"restarts"`
}

// ObjectYAML is a Kubernetes object without its secrets.
type ObjectYAML struct {
	YAML string `json:"yaml"`
}

// PodLog is the end of the log of one container. Its text is whatever the container has written, apart from control
// characters, so it must be shown as text.
type PodLog struct {
	Container string    `json:"container"`
	Lines     []LogLine `json:"lines"`
	// Truncated is true if the log may have earlier lines than these that the request asked for.
	Truncated bool `json:"truncated,omitempty"`
	// Next, as the query parameter after, selects the lines that follow these.
	Next string `json:"next,omitempty"`
	// Notice says why there is no log, for example because the container has not started.
	Notice string `json:"notice,omitempty"`
}

// LogLine is one line of a [PodLog].
type LogLine struct {
	// Time is when the node received the line, in the format of RFC 3339.
	Time string `json:"time,omitempty"`
	Text string `json:"text"`
}
