package arm

import "time"

// DriftPath is the path of a [DriftList]. GET lists the resources and stacks that have drifted or could not be checked, as far
// as the caller may read them. The query parameter id limits it to a resource, a stack, an application, an environment or a
// resource group, with its members. The query parameter unchecked=true adds those that are not checked on purpose or for the moment,
// such as in the mode off. With the header Prefer: wait=SECONDS, the response is delayed while the list has the revision in the
// query parameter after.
const DriftPath = "/planes/radius/local/providers/System.Resources/drift"

// DriftCheckPath compares the subject in the query parameter id now, with its members. POST needs the right to write it, and
// returns one [DriftReport] for all.
const DriftCheckPath = DriftPath + "/check"

// DriftRepairPath repairs the subject in the query parameter id, with its members. POST needs the right to write it, and returns one
// [DriftReport] when the repairs have ended or the server has waited for a minute. The query parameter recreate=true also
// recreates deleted objects that held data.
const DriftRepairPath = DriftPath + "/repair"

// DriftList is the response of [DriftPath].
type DriftList struct {
	Value []DriftReport `json:"value"`
	// Revision changes whenever another field does.
	Revision string `json:"revision"`
}

// DriftReport says how the objects of a resource or a stack differ from what Radial last applied. It never contains a secret.
type DriftReport struct {
	ID          string `json:"id"`
	Application string `json:"application,omitempty"`
	Environment string `json:"environment,omitempty"`
	// Mode is off, report or repair.
	Mode string `json:"mode"`
	// Summary describes the drift in one line. It is empty if there is none.
	Summary string `json:"summary,omitempty"`
	// Detected is when Radial first saw drift that has lasted since.
	Detected time.Time `json:"detected,omitzero"`
	// Objects are the drifted objects, and Omitted is the number of further ones.
	Objects []DriftedObject `json:"objects,omitempty"`
	Omitted int             `json:"omitted,omitempty"`
	// Unchecked says what could not be compared, and why.
	Unchecked []string `json:"unchecked,omitempty"`
	// Repair describes the newest repair, if there was one.
	Repair *DriftRepair `json:"repair,omitempty"`
}

// DriftedObject is an object that was changed or deleted.
type DriftedObject struct {
	// ID is the object's resource id, or its address in a Terraform module.
	ID        string `json:"id"`
	Kind      string `json:"kind"`
	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name"`
	// Member is the id of the resource or the stack that has the object, if the report is that of another subject.
	Member string `json:"member,omitempty"`
	// Change is Modified or Deleted. Nothing records who deleted an object.
	Change string `json:"change"`
	// Fields are the changed fields of a modified object, and Omitted is the number of further ones.
	Fields  []DriftedField `json:"fields,omitempty"`
	Omitted int            `json:"omitted,omitempty"`
	// HoldsData marks a deleted object that may have held data. It is recreated only on request.
	HoldsData bool `json:"holdsData,omitempty"`
	// Unrepairable says why no repair can restore the object, if that is so.
	Unrepairable string `json:"unrepairable,omitempty"`
}

// DriftedField is a field whose value is not the one that Radial applied.
type DriftedField struct {
	// Path is a JSON pointer into the object.
	Path string `json:"path"`
	// Expected and Actual are JSON texts, which may be cut short. Each is empty if the field is absent, and both are if Secret is set.
	Expected string `json:"expected,omitempty"`
	Actual   string `json:"actual,omitempty"`
	Secret   bool   `json:"secret,omitempty"`
	// Manager is the Kubernetes field manager that set the value, and Time is when it last changed the object. Each is
	// absent if it is unknown, as for a removed field.
	Manager string    `json:"manager,omitempty"`
	Time    time.Time `json:"time,omitzero"`
}

// DriftRepair is the state of a repair.
type DriftRepair struct {
	// State is Running, Repaired, Incomplete or Stopped. After Stopped, only a request starts another repair.
	State string `json:"state"`
	// Reason says why a repair is incomplete or has stopped.
	Reason    string    `json:"reason,omitempty"`
	Operation string    `json:"operation,omitempty"`
	Time      time.Time `json:"time"`
}

// The values of [DriftReport].Mode.
const (
	DriftModeOff    = "off"
	DriftModeReport = "report"
	DriftModeRepair = "repair"
)

// The values of [DriftedObject].Change.
const (
	DriftModified = "Modified"
	DriftDeleted  = "Deleted"
)

// The values of [DriftRepair].State.
const (
	RepairRunning    = "Running"
	RepairRepaired   = "Repaired"
	RepairIncomplete = "Incomplete"
	RepairStopped    = "Stopped"
)
