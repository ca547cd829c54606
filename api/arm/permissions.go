package arm

// PermissionsPath is the path of the caller's [Permissions] for the query parameter id, which defaults to the plane.
const PermissionsPath = "/planes/radius/local/providers/System.Resources/permissions"

// Permissions say what the caller's roles allow for one id, whether or not it exists. A write may need more, for the
// resources that its body refers to.
type Permissions struct {
	// Principal is the caller, such as user:ann. It is empty in developer mode, where everything is allowed.
	Principal string `json:"principal,omitempty"`
	// Denied has an entry for each of read, write, delete and govern that is not allowed. It names the missing role.
	Denied map[string]string `json:"denied"`
}
