package arm

// RotationPath is the path of the control plane's part in the rotation of a password. The caller changes the password in the cluster,
// with its own credentials, so no request has one. Each route takes the resource in the query parameter id.
//
//	GET  RotationPath          a [Rotation]
//	POST RotationPath/start    asks for the approval of the rotation and of the refreshes that follow from it
//	POST RotationPath/deliver  refreshes the resource, and returns a [RotationDelivery]
//	POST RotationPath/finish   records that the old password has ended, unless its [RotationDelivery] names an earlier operation
const RotationPath = "/planes/radius/local/providers/System.Resources/rotation"

// These are the values of the optional query parameter step of a delivery, which become the ChangeType of its [Operation].
const (
	// RotationPrepare runs the recipe with the old password, and RotationApply with the new one.
	RotationPrepare = "PrepareRotation"
	RotationApply   = "Rotate"
	// RotationFinish follows the end of the old password on a server that accepts two, and RotationUndo returns to the old one.
	RotationFinish = "FinishRotation"
	RotationUndo   = "UndoRotation"
)

// Rotation says where the password of a resource may be, and which resources receive it.
type Rotation struct {
	// Resource describes the resource itself.
	Resource RotationClient   `json:"resource"`
	Secrets  []RotationSecret `json:"secrets,omitempty"`
	Clients  []RotationClient `json:"clients,omitempty"`
	// Objects lists the UIDs of the resource's own Kubernetes objects, whose pods are no clients.
	Objects []string `json:"objects,omitempty"`
}

// RotationSecret is a Secret that the last run of a recipe has written or read.
type RotationSecret struct {
	Cluster   string `json:"cluster"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	UID       string `json:"uid,omitempty"`
	// Followed means that the recipe returns what others write to the Secret. Keys, if set, limits that to some keys.
	Followed bool     `json:"followed,omitempty"`
	Keys     []string `json:"keys,omitempty"`
}

// RotationClient is a resource that must get a new password.
type RotationClient struct {
	// ID is empty if the caller may not read the resource.
	ID    string `json:"id,omitempty"`
	Owner *Owner `json:"owner,omitempty"`
	// Namespaces lists where its objects are, each as CLUSTER/NAMESPACE.
	Namespaces []string `json:"namespaces,omitempty"`
	// Pending means that it has an operation, or that a refresh is due.
	Pending bool `json:"pending,omitempty"`
	// Obstacle says why it would not get the password.
	Obstacle string `json:"obstacle,omitempty"`
}

// RotationDelivery names the operation to wait for.
type RotationDelivery struct {
	Operation string `json:"operation"`
	// Earlier means that the operation was already running, so the request must be repeated after it.
	Earlier bool `json:"earlier,omitempty"`
}
