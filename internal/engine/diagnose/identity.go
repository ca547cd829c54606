package diagnose

import (
	"encoding/json"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// maxCloudFacts limits the entries of [arm.Explanation.Cloud].
const maxCloudFacts = 50

// cloudFacts lists the cloud identity of a resource, its grants, and the other outputs in clouds. The resource may be nil.
func cloudFacts(r *arm.Resource) (facts []arm.Cause) {
	if r == nil {
		return nil
	}
	var status struct {
		Identity        *arm.WorkloadIdentity
		OutputResources []struct {
			ID                     string
			RadiusManaged, Planned bool
		}
	}
	if raw, err := json.Marshal(r.Properties["status"]); err != nil || json.Unmarshal(raw, &status) != nil {
		return nil
	}
	described := map[string]bool{}
	if identity := status.Identity; identity != nil {
		fact := azureCause(identity.ID)
		fact.Kind, fact.Message = "Identity", "the pods of ServiceAccount "+identity.Namespace+"/"+identity.ServiceAccount+" sign in as it"
		facts, described[identity.Output] = append(facts, fact), true
		for _, g := range identity.Grants {
			message := "for connection " + g.Connection
			if azureid.IsARMID(g.Scope) {
				message = "on " + azureid.Describe(g.Scope) + ", " + message
			} else if g.Scope != "" {
				message = "on " + g.Scope + ", " + message
			}
			facts, described[g.Output] = append(facts, arm.Cause{ID: nodeID(g.Output), Kind: "Grant", Name: g.Role, Message: message}), true
		}
	}
	for _, o := range status.OutputResources {
		fact, inCloud := cloudCause(o.ID)
		if !inCloud || described[o.ID] || (status.Identity != nil && azureid.Contains(status.Identity.ID, o.ID)) {
			continue
		}
		switch {
		case o.Planned:
			fact.Message = "it is planned for " + r.Name + ", and Azure has not confirmed that it exists"
		case o.RadiusManaged:
			fact.Message = "it belongs to " + r.Name
		default:
			fact.Message = "the recipe of " + r.Name + " lists it"
		}
		facts = append(facts, fact)
	}
	return facts[:min(len(facts), maxCloudFacts)]
}

// cloudCause names an output in Azure, AWS or Google Cloud. It reports false for any other.
func cloudCause(publicID string) (_ arm.Cause, ok bool) {
	if azureid.IsARMID(publicID) {
		return azureCause(publicID), true
	}
	id, err := azureid.ParsePublicID(publicID)
	if err != nil || !azureid.InCloud(id) {
		return arm.Cause{}, false
	}
	return arm.Cause{ID: id.String(), Kind: id.Type(), Name: id.Name()}, true
}

// azureCause names the resource with an ARM ID. Any other text becomes the name.
func azureCause(id string) arm.Cause {
	if !azureid.IsARMID(id) {
		return arm.Cause{Name: id}
	}
	kind, name := azureid.Name(id)
	return arm.Cause{ID: nodeID(id), Kind: kind, Name: name}
}

// nodeID returns the id that an output has in the topology, or "".
func nodeID(publicID string) string {
	id, err := azureid.ParsePublicID(publicID)
	if err != nil {
		return ""
	}
	return id.String()
}

// azureSubject returns the ARM ID of the resource that an error is about, or "".
func azureSubject(e *arm.Error) string {
	for _, info := range e.AdditionalInfo {
		var subject struct{ ID string }
		if info.Type == azureid.InfoResource && json.Unmarshal(info.Info, &subject) == nil {
			return subject.ID
		}
	}
	if azureid.IsARMID(e.Target) {
		return e.Target
	}
	return ""
}
