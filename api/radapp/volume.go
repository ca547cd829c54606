package radapp

// ConditionNoVolume is present while the bundled database of a Recipe has no volume, and so loses its data with its pod. It does not
// affect Ready.
const ConditionNoVolume = "NoVolume"
