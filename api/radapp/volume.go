package radapp

// ConditionNoVolume is present while the bundled database of a Recipe has no volume, and so loses its data with its pod. It does not
// affect Ready.
const ConditionNoVolume = "NoVolume"

// ConditionPVCTerminating is present while a pod of a Recipe's database runs on a PVC that has been deleted. It does not affect Ready.
const ConditionPVCTerminating = "PVCTerminating"
