identity: {kind: undefined}
