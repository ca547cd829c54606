package descriptor

import (
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
)

// Warnings names the fields of a valid service that have no effect.
func Warnings(s arm.ServiceSpec) (warnings []string) {
	warn := func(applies bool, text string) {
		if applies {
			warnings = append(warnings, text)
		}
	}
	warn(s.Database != "" && s.Database != "none",
		"database has no effect: request a database with a Recipe in the project's namespace, and read its Secret with secretKeyRef")
	warn(s.Runtime != "", "runtime has no effect and is not stored: the image has the service's runtime")
	warn(s.Port != nil && !s.HTTP, "port has no effect without http: true")
	warn(s.ExposeObjectStorage && len(s.ObjectStorageOrigins) == 0, "exposeObjectStorage has no effect without objectStorageOrigins")
	warn(!s.ExposeObjectStorage && len(s.ObjectStorageOrigins) > 0, "objectStorageOrigins has no effect without exposeObjectStorage: true")
	warn(s.ObjectStorageVersionAgeDays != nil && !s.ObjectStorageVersioning,
		"objectStorageVersionAgeDays has no effect on new objects without objectStorageVersioning: true")
	warn(scalesWithoutCPU(s.Resources), "resources.autoscaling.maxInstances has no effect without resources.cpu")

	warnOfKeys := func(field string, values map[string]string) {
		for _, key := range slices.Sorted(maps.Keys(values)) {
			warn(strings.HasPrefix(key, radapp.AnnotationPrefix), joinPath(field, displayName(key))+
				" has no effect, because Radial does not adopt a service: for a connection, read the Recipe's Secret with secretKeyRef")
		}
	}
	warnOfKeys("annotations", s.Annotations)
	warnOfKeys("labels", s.Labels)
	return warnings
}

func scalesWithoutCPU(r *arm.ServiceResources) bool {
	if r == nil || r.CPU != "" || r.Autoscaling == nil || r.Autoscaling.MaxInstances == nil {
		return false
	}
	minimum := int32(1)
	if r.Autoscaling.MinInstances != nil {
		minimum = *r.Autoscaling.MinInstances
	}
	return *r.Autoscaling.MaxInstances > minimum
}
