identity: {kind: systemAssigned}
