# This file gives the purpose of each route for docs/reference/routes.md. The server's route table supplies the methods.
# Each path exists below every prefix in `under`. Its links are relative to that page.
- title: Resources
  under: ["{plane}/providers", "{group}/providers"]
  routes:
    "{rest...}": >-
      With `NAMESPACE/TYPE`, lists the resources at and below the scope. With `NAMESPACE/TYPE/NAME`, [reads or writes one](api.md#methods).
      A POST calls [an action](api.md#actions).
    "{namespace}/{type}/{name}/checkRecipes": >-
      Checks `recipes` or a `change` for an environment or a recipe pack, and changes nothing.
    "{namespace}/{type}/{name}/whatIfRecipe": "[Previews the change of a recipe](api.md#recipe-previews-and-rollouts)."
    "{namespace}/{type}/{name}/planRollout": Saves the body of `startRollout` as a [plan](api.md#saved-plans).
    "{namespace}/{type}/{name}/startRollout": Starts the rollout of a changed recipe, without a preview.
    "{namespace}/{type}/{name}/getRollout": "Returns the rollout. With `Prefer: wait`, it waits until its `revision` differs."
    "{namespace}/{type}/{name}/pauseRollout": Pauses the rollout.
    "{namespace}/{type}/{name}/resumeRollout": Resumes the rollout, optionally with `skipFailed`.
    "{namespace}/{type}/{name}/undoRollout": Returns to the earlier recipe.

- title: Planes and groups
  routes:
    planes: Lists the planes. The server has one, `radius/local`.
    planes/{planeType}: Lists the planes of a type.
    "{plane}": Reads or writes the plane.
    "{plane}/getGraph": Returns the [graph](api.md#graph-formats) of the installation.
    "{plane}/providers": Lists the namespaces with their types, API versions, schemas and capabilities.
    "{plane}/providers/{namespace}": Returns one of those namespaces.
    "{plane}/resourceGroups": Lists the resource groups.
    "{plane}/resources": "Lists the id, name and type of every resource. Filters: `application=ID`, `environment=ID`, [`namespace=NAME`](api.md#one-namespace)."
    "{group}": Reads or writes a resource group, synchronously.
    "{group}/resources": Lists the resources of the group in the same way.

- title: Operations
  under: ["{plane}/providers/{namespace}/locations/{location}"]
  routes:
    operationResults/{operation}: Returns [the result](api.md#waiting-for-an-operation) of an operation.
    operationStatuses: "Lists the operations, newest first. Filters: `resource=ID`, `group=NAME`, `application=ID`, `live=true`."
    operationStatuses/{operation}: Returns an operation, which says [who changed what](api.md#who-changed-what).
    operationStatuses/{operation}/messages: "Returns its log after `after=SEQ`. With `Prefer: wait`, it waits for a message."
    operationStatuses/{operation}/cancel: Cancels it.
    operationStatuses/{operation}/retry: Repeats it with the stored secrets, unless the resource has been written since.
    operationStatuses/{operation}/supersede: Cancels a write that only waits for readiness, and returns 409 while it has other work.

- title: Deployments and stacks
  routes:
    "{plane}/providers/Microsoft.Resources/deployments": Lists all deployments.
    "{plane}/providers/Microsoft.Resources/deployments/{rest...}": Is refused, because a deployment belongs to a resource group.
    "{plane}/providers/Microsoft.Resources/deploymentStacks": Lists all stacks.
    "{group}/providers/Microsoft.Resources/deployments": "Lists the group's deployments. Filter: `$filter=provisioningState eq 'Failed'`."
    "{group}/providers/Microsoft.Resources/deployments/{name}": Reads, starts or deletes [a deployment](deployments.md#deployments).
    "{group}/providers/Microsoft.Resources/deployments/{name}/operations": Lists one entry for each of its resources.
    "{group}/providers/Microsoft.Resources/deployments/{name}/operations/{operation}": Returns one of those entries.
    "{group}/providers/Microsoft.Resources/deployments/{name}/{action}": >-
      Calls `validate`, `whatIf`, `cancel`, `exportTemplate`, `listOutputsWithSecureValues` or `getGraph`.
    "{group}/providers/Microsoft.Resources/deploymentStacks": Lists the group's stacks.
    "{group}/providers/Microsoft.Resources/deploymentStacks/{name}": Reads, updates or deletes [a stack](deployments.md#stacks).
    "{group}/providers/Microsoft.Resources/deploymentStacks/{name}/{action}": Calls `validate`, `whatIf`, `exportTemplate` or `declare`.

- title: Resource types
  under: ["{system}/resourceProviders"]
  routes:
    "": Lists the registered namespaces.
    "{namespace}/manifest": >-
      Reads or [registers](api.md#registering-types) a whole manifest atomically, as JSON or `application/yaml`. A PATCH preserves the
      types and API versions that it omits.
    "{namespace}": Registers a namespace. This route and those below it register step by step, as Radius clients do.
    "{namespace}/locations": Lists its locations.
    "{namespace}/locations/{location}": Registers a location.
    "{namespace}/resourceTypes": Lists its types.
    "{namespace}/resourceTypes/{type}": Registers a type.
    "{namespace}/resourceTypes/{type}/apiVersions": Lists the type's API versions.
    "{namespace}/resourceTypes/{type}/apiVersions/{version}": Registers an API version with its schema.
    "{namespace}/resourceTypes/{type}/icons/{hash}": Returns the SVG that the type's `iconHash` names.

- title: Catalog and policies
  under: ["{system}"]
  routes:
    catalog: "Lists the types that the readable environments offer. Filter: `environment=ID`. With `type=` and `recipe=`, it adds an example."
    catalog/schema: "Returns a JSON Schema of the Recipes that those environments accept. Filters: `environment=ID`, `type=`."
    catalog/validate: Returns the mistakes of a resource for `environment=ID`, and stores nothing.
    effectiveRecipes: "Lists each readable environment's recipes with their merged parameters. Filter: `environment=ID`."
    ruleReport: Lists up to 500 readable resources that break a rule or a lock.
    valuesReport: Lists up to 500 readable resources whose chart gets other values at their next write.
    plans: >-
      Lists the [plans](api.md#saved-plans) that you made or whose target you may read. Filters: `state`, `target`. With `revision` and
      `Prefer: wait`, it waits for a change.
    plans/{name}: "Returns a plan without secrets, or deletes one that was not applied. With `state` and `Prefer: wait`, it waits for another state."
    plans/{name}/apply: Applies the plan, and returns it with its `operation`.
    plans/{name}/approve: Approves it. The body may have a `comment`.
    plans/{name}/reject: Rejects it. The body may have a `comment`.
    planForecast: >-
      Says whether a change of the Recipe of `id=ID` would wait for approval, and stores nothing. `kind` is `Write`, or `Deletion` with an
      optional `deletionPolicy`. The `state` is `Waiting`, `Ready`, or empty if it is not known.
    drift: "Lists what has drifted or could not be checked. `id=ID` selects a resource, a stack, an application, an environment or a group."
    drift/check: Compares such an `id` now.
    drift/repair: >-
      Repairs such an `id`. `recreate=true` includes deleted objects that held data. The result is in `repair.state`, not in the state of
      the operation.

- title: Health and inspection
  under: ["{system}"]
  routes:
    health: >-
      Returns the health of every application, of those with `name=NAME`, or of the application or resource `id=ID`. With `after=REVISION`
      and `Prefer: wait`, it waits for a change.
    findings: >-
      Lists [what needs attention](api.md#findings). `id=ID` selects a resource, a stack, an application or an environment, and `source=`
      one source.
    explanation: Says why `id=ID` is not ready, as `radial why` does.
    clients: Lists the direct and indirect clients of `id=ID`, or of the resources with `name=NAME`.
    addresses: Lists the discovered dependencies, the external hosts and the entry points of `id=ID`.
    database: Describes the database `id=ID`, with its version, disks and clients.
    objects: Lists the Kubernetes objects and pods of `id=ID`.
    objectyaml: Returns `object=ID` of `resource=ID` as YAML, without secrets.
    podlog: >-
      Returns at most 1 MiB of the log of the pod `object=ID` of `resource=ID`. Options: `container`, `previous=true`, `after`, and `tail`
      (500 by default, at most 5,000).
    revisions: Lists what the latest revisions of the adopted workloads of `id=ID` have changed.
    permissions: Names the caller, and the role that it lacks to read, write, delete or govern `id=ID`.
    batch: "[Reads up to 1,000 resources](api.md#reading-in-batches)."
    receipts/{key}: Says whether a write has arrived, [after a lost response](api.md#after-a-lost-response).

- title: Data
  under: ["{system}"]
  routes:
    backupStatuses: Lists the readable databases with the status of their backups.
    deletedResources: Lists the deleted data in the recovery window. `id=ID` selects a resource, a stack, a group or an environment.
    deletedResources/{name}/undelete: Brings the data back, and returns 202 with an operation. `volume=NAME` chooses among several volumes.
    deletedResources/{name}/expunge: "**Destroys the data.** Repeat the request after `PurgeInProgress`."
    deletedResources/{name}/forget: Stops tracking data outside the cluster, and leaves it there.
    abandonedData: Lists the switches to an empty database, or with `awaitingConsent=true` those that are held.
    abandonedData/{name}/acknowledge: Consents to such a switch of the resource `id=ID`.
    abandonedData/copied: Reports that the data of `from=ID` was copied to `id=ID`, so that the switch needs no approval. The server does not verify it.
    recovery: Returns each environment's recovery window and its problems.
    recovery/outlook: Says what the deletion of `id=ID` would do to data, optionally with `cascade=true`.
    recovery/placements: Tells a controller where its namespace has a resource of `type=` and `name=`, or its data.
    rotation: Returns the Secrets and the clients that a rotation of the password of `id=ID` concerns.
    rotation/start: Obtains the approval for that rotation.
    rotation/deliver: Runs the recipe for a step of it.
    rotation/finish: Records its time.

- title: Administration
  under: ["{system}"]
  routes:
    auditRecords: >-
      Lists the audit log, newest first. Filters: `principal=KIND:NAME`, `id=ID` (at and below it), `since=` and `until=` (RFC 3339),
      `refused=true`.
    backup: Streams a backup of the whole store.
    keysets: Lists the versions of the encryption keys, without key material.
    keysets/rotate: Starts a key rotation, and returns 202.
    pause: Says whether Radial is paused after a restore.
    pause/differences: Lists how the store differs from the cluster.
    pause/resume: 'Ends the pause. The body is `{"force": false}`.'
    cloudIdentity: Returns the subject and the cloud credentials of `environment=ID`.
    clusters: Lists the member clusters.
    clusters/{cluster}: >-
      Reads, registers or removes one. A PUT returns the join token, and takes `replace=true`. While resources use the cluster, a DELETE
      needs `force=true`.
    clusters/{cluster}/heartbeat: Lets that cluster's controller join, report its connection and renew its credential.
    clusters/{cluster}/namespaces: Tells that controller which namespaces the environments name.
    clusters/{cluster}/calls/lease: Hands that controller the server's next calls to its cluster.
    clusters/{cluster}/calls/{call}: Takes the answer to such a call.

- title: Cloud credentials
  under:
    - planes/aws/aws/providers/System.AWS
    - planes/azure/azurecloud/providers/System.Azure
    - planes/gcp/gcp/providers/System.GCP
  routes:
    credentials: Lists the credentials, without keys.
    credentials/{name}: Reads or registers a credential, or deletes it with its grants.
    credentials/{name}/grant: Grants it to the `environment` in the body, optionally with `allowTemplates`.
    credentials/{name}/revoke: Revokes that grant.

- title: Services
  routes:
    installation: Returns the `platformVersion`, and the `cloud` if there is a provider.
    auth/whoami: Returns the caller's identity and organizations.
    organizations: Lists the organizations.
    organizations/{organization}: "Reads, creates or deletes one: `{displayName, owner}`."
    organizations/{organization}/members: "Lists its members, or adds one: `{principal, role}`."
    organizations/{organization}/members/{principal}: Changes or removes a member. A ServiceAccount is `serviceAccount:NAMESPACE:NAME`.
    projects: "Lists the projects. Filter: `organization=`."
    projects/{project}: "Reads, creates or deletes one: `{organization, displayName, backups, keyring}`."
    projects/{project}/graph: Returns its resources and their relationships.
    projects/{project}/secrets/{secret}: 'Sets or deletes a secret: `{"entries": {"NAME": "VALUE", null or true}}`.'
    services/{project}: Lists the project's services.
    services/{project}/{service}: Reads or deletes a service, or [applies its descriptor](services-api.md), as JSON or `application/yaml`.
    services/{project}/{service}/history: Lists its changes.
    services/{project}/{service}/pause: Scales it to zero.
    services/{project}/{service}/resume: Ends that pause.
    services/{project}/{service}/restart: Replaces its instances.

- title: Streams and the server
  routes:
    "": Answers Kubernetes' discovery of the API.
    watch/changes: Streams [the ids of what changes](api.md#watching-changes).
    watch/graph: Streams [a graph](api.md#watching-a-graph).
    watch/topology: Streams [the topology](api.md#the-live-topology).
    openapi/v3: Returns the index of the OpenAPI document.
    openapi/v3/apis/api.ucp.dev/v1alpha3: Returns every registered type with its schema, as OpenAPI 3.0.
    healthz: Says whether the server is alive.
    livez: Is the same as `healthz`.
    readyz: Says whether the server can serve requests, and otherwise why not.
    version: Returns the `version`, the number of its `release` and the paths of its `bundledTemplates`.
    dashboard: Leads to the dashboard.
    dashboard/{file...}: Returns the dashboard's files, which need no authentication and contain no data.
    dashboard/signin: Lists the OIDC issuers of the dashboard.
    dashboard/signin/start: Returns the address of a sign-in.
    dashboard/signin/token: Returns the tokens of that sign-in.
