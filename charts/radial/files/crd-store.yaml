# The server records here which store has changed the cluster, and how far it had come. The kind is cluster-scoped, so that the
# record outlives Radial's namespace. See docs/operate/backup.md.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: storemarks.radapp.io
  labels:
    app.kubernetes.io/part-of: radial
spec:
  group: radapp.io
  names:
    kind: StoreMark
    listKind: StoreMarkList
    plural: storemarks
    singular: storemark
  scope: Cluster
  versions:
    - name: v1alpha3
      served: true
      storage: true
      additionalPrinterColumns:
        - {name: Store, type: string, jsonPath: .spec.store}
        - {name: Generation, type: integer, jsonPath: .spec.generation}
      schema:
        openAPIV3Schema:
          description: StoreMark lets Radial notice that its database is outdated or has been replaced. Only the server writes it.
          type: object
          required: [spec]
          properties:
            spec:
              description: The store with which the cluster was last changed.
              type: object
              required: [store, generation]
              properties:
                store: {type: string, minLength: 1, description: The id of the store.}
                generation: {type: integer, format: int64, description: A number that grows after changes of the store.}
