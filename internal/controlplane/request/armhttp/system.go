package armhttp

import (
	"github.com/radial-project/radial/internal/core"
)

// SystemAPIVersion is the API version of planes, resource groups and registrations.
const SystemAPIVersion = "2023-10-01-preview"

// LocalPlane is the plane that every installation has.
var LocalPlane = core.MustParseID("/planes/radius/local")

// The patterns of most routes begin with one of these.
const (
	PlanePattern  = "planes/{planeType}/{plane}"
	GroupPattern  = PlanePattern + "/resourcegroups/{group}"
	SystemPattern = PlanePattern + "/providers/System.Resources"
)
