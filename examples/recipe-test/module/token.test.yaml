recipe: .
cases:
  - name: stores a token
    context: {name: api, application: shop}
    expect:
      values: {secretName: api}
      secrets:
        token: {$matches: "^[A-Za-z0-9]{32}$"}
      objects:
        - {kind: random_password, fields: {attributes: {length: 32}}}
        - kind: Secret
          name: api
          fields:
            metadata: {labels: {application: shop}}
