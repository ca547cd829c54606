# radial recipe test runs these cases. With --cluster, it also deploys them and deletes them again.
recipe: recipe.bicep
manifest: type.yaml
cases:
  - name: generates a token
    expect:
      values:
        secretName: {$exists: true}
      secrets:
        token: {$matches: "^.{32,}$"}
  - name: refuses a short token
    context:
      properties: {initialToken: hunter2}
    expect:
      error: initialToken
