param context object

extension kubernetes with { namespace: context.runtime.kubernetes.namespace }

resource owned 'core/ConfigMap@v1' = {
  metadata: { name: 'owned', ownerReferences: [context.runtime.kubernetes.owner] }
}

output result object = { values: {} }
