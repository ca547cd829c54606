package resource

const (
	noVolume  = "it has no volume, and loses its data with its pod"
	addVolume = "to keep the data, copy it into a new resource that sets the parameter storage (docs/guides/bundled-recipes.md#storage)"
)

// lacksVolume reports whether the resource is a bundled server without a volume.
func (s Status) lacksVolume() bool { return s.Recipe != nil && !s.Existing && s.Recipe.Volume.Missing }

// noVolumeWarning returns the warning for a bundled server without a volume, or "".
func (s Status) noVolumeWarning() string {
	if !s.lacksVolume() {
		return ""
	}
	return noVolume + ": " + addVolume
}
