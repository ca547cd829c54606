package radapp

// TagAllowDataLoss consents to a change that would lose data permanently. It lists the tokens from the refusals, separated by
// commas. A token covers only the instances that its refusal has named, and only once.
//
//radial:tag on resources; by users, or the controller for a Recipe
const TagAllowDataLoss = "radapp.io/allow-data-loss"

// ReasonDataLossRefused means that the spec of a Recipe is not applied until [TagAllowDataLoss] allows it.
const ReasonDataLossRefused = "DataLossRefused"

// ConditionChangeRefused is present while a Recipe stays as it is, because a run with its unchanged spec would lose data. It does not
// affect Ready.
const ConditionChangeRefused = "ChangeRefused"

// AnnotationRunningEntries counts the recovery entries whose data outside the cluster still runs, so that an uninstallation can warn.
//
//radial:annotation on StoreMarks; by the server
const AnnotationRunningEntries = "radapp.io/running-entries"
