package radapp

// ConditionPasswordUnconfirmed is present while workloads get a password from spec.valuesFrom that the server has not accepted yet,
// because it changed during an outage. It does not affect Ready.
const ConditionPasswordUnconfirmed = "PasswordUnconfirmed"
