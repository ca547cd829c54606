package realbicep

// releaseChange is a way in which current Bicep, and therefore Radial, writes other JSON than an older release.
type releaseChange struct {
	description string
	// apply is called with each pair of objects. If they show the change, it removes the difference and returns true.
	apply func(got, older object) bool
}

var releaseChanges = []releaseChange{
	{"modules use a newer API version", moduleAPIVersion},
	{"extensions are no longer experimental", stableExtensions},
}

func moduleAPIVersion(got, older object) bool {
	if older["type"] != "Microsoft.Resources/deployments" || older["apiVersion"] != "2022-09-01" || got["apiVersion"] != "2025-04-01" {
		return false
	}
	older["apiVersion"] = got["apiVersion"]
	return true
}

func stableExtensions(got, older object) bool {
	metadata, _ := older["metadata"].(object)
	if older["languageVersion"] != "2.1-experimental" || got["languageVersion"] != "2.0" {
		return false
	}
	older["languageVersion"] = "2.0"
	delete(metadata, "_EXPERIMENTAL_FEATURES_ENABLED")
	return true
}
