# These are the notes of `radial upgrade check` and of docs/reference/upgrade-notes.md, from the newest release to the oldest.
#
#   commit    identifies the release that an installation comes from.
#   name      is its number. The servers after 0.4.0 report it.
#   lacks     is a route that the next release has added. The servers before 0.4.0 are recognized by it.
#   topic     is the name of a row in topics.go.
#   critical  marks a note on data that can be lost, on a restart, or on a secret to rotate.
#   text      is Markdown. Links are relative to docs/.

- commit: "02c46e28"
  name: "0.4.0"
  notes:
    - topic: data
      text: >-
        From its next run, a Bicep or ARM recipe [follows the Secrets](reference/recipes.md#passwords-that-change) whose values it returns.
        Version 0.4.0 ignores a Recipe's `parametersFrom`, so move those values to `parameters` before you return to it.
    - topic: roles
      text: >-
        Existing teams keep their roles. Repeat each `radial team create` as it was to [store the team](reference/roles.md#teams), which
        replaces its members' assignments and lets them undelete and repair. After a return to 0.4.0, repeat it with that version.
    - topic: workloads
      text: >-
        Raising `storage` now [grows a database's volumes](guides/bundled-recipes.md#grow-a-volume), also if that change had failed before.
        Before you roll out the new bundled templates, add [their tags](reference/data-services.md#images) to your mirror.
        Existing servers keep their start scripts, so an existing MySQL gets no time zones. Do not return a database that was
        created with `unprivilegedOwner` to an earlier template. Version 0.4.0 cannot change or delete a database on a shared server.
    - topic: workloads
      text: >-
        `radapp.io/fixed-environment` is now the default of new objects, which used to be refused. Version 0.4.0 ignores
        [such defaults](reference/kinds/recipe.md#defaults-of-the-namespace), and would refuse or replace those databases. Before you return
        to it, write `status.defaults` into the manifests, and replace prefixes such as `pr-*` with names.
    - topic: workloads
      text: >-
        A Recipe can no longer take over the database of another namespace in developer mode, which deleted it. Version 0.4.0 ignores
        `continues` and `deletionPolicy: Forget`, and would replace or delete those databases. Before you return to it,
        [rename such Recipes back](guides/rename.md) and set `Retain`.
    - topic: workloads
      text: >-
        Upgrade the chart or run `radial init`, in member clusters too. The controller needs to patch ReplicaSets and the status of
        Deployments and Jobs, and there are three new admission policies. With Argo CD, add `installation/gitops/argocd.yaml` again.
    - topic: workloads
      text: >-
        Rollouts [go ahead without the server](guides/outages.md) once the new controller has confirmed a workload's data. A workload that
        has its earlier data is Ready while a change of its Recipe stays refused, so let scripts wait for the Recipe too.
    - topic: data
      text: >-
        The recovery window now keeps [the volumes of operators](reference/recovery.md#operators). Do not undelete those with 0.4.0, which
        brings back replicas too. The server may write the `Cluster` of CloudNativePG, and a run waits until that is ready.
    - topic: workloads
      text: >-
        A held hook Job whose Helm release has ended [now fails](guides/migrations.md#when-radial-fails-a-hook). So does a `pre-upgrade`
        hook whose release points its Recipe at another database, which used to migrate the old one.
    - topic: workloads
      text: >-
        A Recipe or a DeploymentTemplate that is a hook of Helm or Argo CD is retained by default. Set `deletionPolicy: Delete` if each
        release should get an empty database. Installing over one that is being deleted is refused until it is gone.
    - topic: templates
      text: >-
        `loadYamlContent` refuses a repeated key that hides a list or a mapping, as Bicep does. A stack used to delete the hidden entries.
    - topic: templates
      text: >-
        New resources of a DeploymentTemplate in a member cluster are [provisioned there](reference/member-clusters.md#which-cluster), and
        0.4.0 refuses to update their recipes. Existing ones keep their place. To delete the resources of a cluster that you have removed
        before, repeat `radial cluster remove NAME --force`.
    - topic: services
      text: >-
        The members of an organization can now read the logs and the graph of its services. A service whose pod crashes is `Unavailable`
        at once. A service's name may no longer end in `-recipe-` and eight hexadecimal digits. Upgrade the provider before you
        [give a chart a bucket](services/bucket-for-a-chart.md); with 0.4.0, that chart's key is not delivered or rotated.
    - topic: azure
      text: >-
        A site's declared `siteConfig` is now compared and restored, for which the identity must read `config/web`. Until the site's next
        deployment, a drift check may report items that Azure has added to its lists.
    - topic: oidc
      text: >-
        In a desktop's terminal, `radial login` now [opens the browser](reference/authentication.md#oidc-flows)
        unless the issuer refuses that at once. Register `http://localhost:8000` as a redirect URI, or add `--oidc-flow device`.
    - topic: approval
      text: >-
        A run that withdraws a value which workloads receive counts as destructive. It also fails `recipe what-if --check`,
        and `recipe rollout` needs `--force` for it.
        A new image of an adopted workload is [not held for
        approval](reference/holding.md#earlier-data) while the server is down.
    - topic: scripts
      text: >-
        With `-e` or after `radial env switch`, a change in another environment [needs `--all-environments`](reference/cli.md#names), as
        does `recovery purge --all` for their entries. The rollout of a shared pack needs `--pack`. A file that contradicts `-e` is an
        error, and the current environment replaces a template's default one. Tables show groups only with `-o wide`.
    - topic: scripts
      text: >-
        A new installation [has its default environment](operate/chart.md#the-default-environment). If a script creates its own, set
        `defaultEnvironment.enabled=false`. Without `--skip-recipes`, `radial init` gives the server's bundled recipes to a default
        environment that has none, and 0.4.0 cannot run those. `radial doctor` can now fail for a recipe that the server cannot fetch.
    - topic: builds
      text: >-
        The chart now starts BuildKit with `sh` and `rootlesskit buildkitd`, instead of the entry point of `dynamicrp.buildkit.image`.
    - topic: containers
      critical: true
      text: >-
        A container received the definition of each container that it calls, including its variables. That ends with the caller's next
        deployment, which replaces its pods. Rotate secrets that were in such variables.
    - topic: all
      critical: true
      text: >-
        Back up [as described for 0.4.0](operate/upgrade.md#from-040-or-earlier), with the image `radial` in your registry. The chart now
        refuses another store outside maintenance, and the volume of the SQLite store stays after its claim is deleted.
    - topic: helm
      text: >-
        Registering a chart again keeps its results; remove one with `--unset-result`. `{{values.PATH}}` in a result is now expanded.
    - topic: all
      text: >-
        A misspelt or misplaced placeholder in Radial's syntax now fails the run instead of being delivered as text. To pass the braces
        on, write `{{"{{"}}`.
    - topic: all
      text: >-
        The [recovery window](guides/recovery.md)'s size limit no longer purges, because that broke announced deadlines. Kept volumes
        can exceed it, so watch the alert `RadialRecoveryOverLimit`, whose metric names resources.
    - topic: all
      text: >-
        With an older or an empty store, Radial now [pauses](operate/pause.md) until you run `radial store resume`. With
        `crds.install=false`, apply `installation/crd-store.yaml`. Without the chart, also pass `--store-mark radial`.
    - topic: all
      text: >-
        A Recipe of Flux that is deleted and created again [gets its data back](guides/recovery.md#recipes-that-return). For an empty
        database, purge its entry first.
    - topic: approval
      text: >-
        `Destructive` also covers ending any `Retain` or other protection, shortening a window, and a
        [move to an empty volume](guides/recovery.md#a-move-to-an-empty-volume), which also raises the alert `RadialDataAbandoned`.
    - topic: approval
      critical: true
      text: >-
        Recipes of a held pack got the secrets of connections without `connectionSecrets`. Rotate those that they copied into
        workloads. Approve waiting changes of packs first, or a held recipe that relies on this may lose the values.
    - topic: all
      text: >-
        Text that was silently skipped is refused: a second document in `radius-gitops-config.yaml` or a chart's `radapp.io/outputs`,
        and a document without a kind in a container's `base`.

- commit: "6c02c775"
  name: "0.3.0"
  lacks: /planes/radius/local/providers/System.Resources/recovery
  notes:
    - topic: all
      text: >-
        The [recovery window](guides/recovery.md) is off after an upgrade. Set `recovery.window=7d` once all replicas are new. The chart
        grants the right to change volumes, in members too; `recovery.enabled=false` withholds it. Before a rollback, turn the window off
        and purge. In an existing directory of developer mode with the simulated node, databases still get no volumes: use a new directory, or
        `radial env create NAME --bundled-recipes`.
    - topic: all
      critical: true
      text: >-
        Deploying an unchanged resource no longer passes over a hotfix. It fails on a field that somebody has changed, unless the mode is
        `repair`. Run `radial drift` first, and [decide](guides/drift.md#after-a-hotfix) about each report. Radial recognizes an undone
        change from an object's next run on; until then, use `--force-conflicts`.
    - topic: all
      text: >-
        `radial drift --exit-code` now ends with 5 for what has failed, is being changed or has the mode `off`.
    - topic: all
      critical: true
      text: >-
        A new registration, or one with another template path, gets no [secret values of
        connections](reference/recipes.md#the-secrets-of-connections) without `--connection-secrets`. Stored ones keep them. Radius'
        recipe for containers has copied them into Deployments, which `radial doctor` names: register it again with
        `--connection-secrets=false`, and rotate those secrets.
    - topic: all
      text: >-
        A resource whose type has `secrets.name` gets its [managed Secret](reference/recipes.md#the-managed-secret) at its next write,
        which runs its recipe even if nothing has changed.
    - topic: all
      text: >-
        A value that was sealed only because it resembled a password, such as the host `postgres.shop.svc`, is public again after its
        recipe's next run (`radial resource reconcile` is enough).
    - topic: all
      text: >-
        `radial drift check` and `repair`, and a cascade that deletes a stack, need the caller's own access to the objects' namespaces. A
        cascade that an old replica has accepted fails at its first stack: repeat it.
    - topic: all
      critical: true
      text: >-
        A secret that was added to a parameter, or written into a chart's `outputs.secrets`, was stored in plain text. The next write of
        its environment, pack or resource [seals it](reference/secrets.md#recipe-parameters); `radial resource reconcile` is enough.
        Rotate it. A pack that thereby gains a secret needs [the role for that](reference/roles.md#secrets-of-an-environment). Mark what
        is no secret with `--public-parameter`.
    - topic: all
      text: >-
        A parameter that an earlier version sealed stays hidden as a whole until you set it again.
    - topic: all
      critical: true
      text: >-
        Finish the upgrade before you edit an environment or a pack, and upgrade `radial` before you copy one. A GET now shows a sealed
        field as `"[secret]"`, which an old replica would store as its value. An old replica also cannot open a sealed entry of
        `outputs.secrets`.
    - topic: all
      text: >-
        After `radial env switch`, a command that changes a stack, an application or a resource of another environment needs `-e`, `-g` or
        an id.
    - topic: all
      text: >-
        A cascade, such as `radial app delete`, is refused while a Recipe, a workload or a DeploymentTemplate asks for one of its
        resources, or a stack that also manages something else. Delete those first.
    - topic: all
      text: >-
        Under `Retain`, a recipe fails if it would scale down a StatefulSet with `whenScaled: Delete`.
    - topic: all
      critical: true
      text: >-
        Upgrade the chart or run `radial init` before you use the new controller's image. Holding needs the new policy
        `held-revisions.radapp.io`, also beside the webhook. It takes about a second to become active, so avoid deploying at that moment.
    - topic: workloads
      text: >-
        `radial adopt --chart` declines some templates that it edited before. If it edited a chart whose helpers can write `annotations`,
        look for a second such key.
    - topic: workloads
      text: >-
        Every Helm upgrade of a connected pod template needs the controller and the server, also if only the image changes.
    - topic: workloads
      text: >-
        `helm --wait` now waits for the Recipes of a Deployment. Allow for them in `--timeout`. Such a Deployment is no longer paused
        during a hold, so look for `radapp.io/held` instead.
    - topic: workloads
      text: >-
        A StatefulSet or DaemonSet whose first pods never got their data reports `PodsNotConnected` until you replace them.
    - topic: templates
      text: >-
        A template whose parameter `environment` has the id of a missing environment is refused. A default value or an environment's name
        there now brings [its approval](reference/deploying.md#the-environments-of-a-template), and from the next update on its drift
        mode.
    - topic: templates
      text: >-
        What a Bicep or ARM recipe computes from a secret of fewer than eight characters is now
        [sealed](reference/secrets.md#values-computed-from-secrets) too, because it could disclose that secret. Read it through a
        connection or `listSecrets()`.
    - topic: templates
      text: >-
        Templates and recipes, except Helm's, wait for a [custom resource](reference/scopes.md#custom-resources) whose kind declares
        `Ready` from their next run on, and fail after ten minutes without an answer. A preview shows the added annotation once. If no
        operator answers, set `radapp.io/ready-condition: none` on the object. To make an earlier import of another kind wait, set the
        condition there.
    - topic: templates
      text: >-
        A template fails if one module deploys a resource of Radial that another lists in `deletedResources`. It used to report a deletion
        that had not happened.
    - topic: git
      text: >-
        A DeploymentTemplate fails if one of its Bicep files declares nothing, or if its build needs more than 192 MiB. Its resources
        stay. Remove a module that is only a placeholder. To delete all templates of a repository, write `config: []`; `config:` alone is
        an error. `radial stack apply` refuses such a file too.
    - topic: git
      text: >-
        A DeploymentTemplate removes nothing while [another of its commit cannot be read](reference/stacks.md#handover). Deleting one that
        its `radius-gitops-config.yaml` still lists no longer deletes its resources. Old replicas of the server hand nothing over.
    - topic: helm
      critical: true
      text: >-
        A resource's values for a chart are [merged](reference/recipes.md#the-values-of-a-chart) into the registered ones from its next
        write, or the next change of its recipe. `radial doctor` names the resources whose values then change. Make neither change while
        old replicas run, because they would undo it.
    - topic: helm
      text: >-
        For a chart, `-p ratio=0.5` is a string, and `-p NAME=null` of `what-if` and `rollout` removes the chart's default. To return to
        that default, use `--unset-parameter NAME`.
    - topic: helm
      text: >-
        A Helm recipe waits for the address of a load balancer only if an output reads it. A reference to a name that the chart does not
        render now waits for that object instead of failing at once.
    - topic: data
      text: >-
        A restore into another namespace needs `--bucket` and `--bucket-secret`, unless the target has a bucket on the same host.
    - topic: data
      text: >-
        `radial backup restore -e` with `--bucket` or `--claim` restores the backups of that environment. To copy another's, name its
        resource by id.
    - topic: builds
      text: >-
        The server empties BuildKit before its first build and [between tenants](guides/images.md#what-builds-can-reach). If other
        programs or several workers use the one in `--buildkit-host`, give each worker its own, or set `--share-build-cache`.
    - topic: approval
      text: >-
        The change of a [shared recipe pack](reference/plans.md#shared-packs) no longer waits. Each environment with approval gets a plan
        of its own.
    - topic: approval
      text: >-
        A saved plan that scales down a StatefulSet with `whenScaled: Delete` becomes stale, because it did not list the claims.
    - topic: replicas
      critical: true
      text: >-
        While old replicas run, they may still let a chart delete an object as a hook, and ask for approval to delete a finished Job.
    - topic: containers
      text: >-
        With the new bundled recipe for `Radius.Compute/containers`, a container whose connection states an Azure role gets that role
        instead of a warning. Its next run fails with `GrantRefused` unless the environment allows the role (`radial env update
        --allow-role`) or the connection declines it (`iam: {kind: 'none'}`). With the earlier recipe it keeps the warning. No other pod
        template changes.
    - topic: workloads
      text: >-
        `radial wait recipe/NAME` and `deployment/NAME` now fail once a refusal (namespace, missing environment, type or recipe, invalid
        parameter) has lasted for `--settle` (5s). A pipeline that creates the environment while it waits needs a longer `--settle`.
    - topic: azure
      critical: true
      text: >-
        The first run after the upgrade writes declared Key Vault secrets and a site's app settings and connection strings once more. From
        then on a run overwrites those that were changed by hand, as ARM does, and removes app settings that the template lacks. Without
        the right to list a site's settings (`Microsoft.Web/sites/config/list/action`) they are written in each run.
    - topic: azure
      critical: true
      text: >-
        Settings of a stack's or recipe's own Azure resource, such as `blobServices/default`, now appear among its resources and in drift
        checks. Version 0.3.0 could report a role assignment as deleted or detached while it stayed in force: check `az role
        assignment list` for roles that you have withdrawn.
    - topic: terraform
      critical: true
      text: >-
        With `terraform.enabled`, the server and worker pods now request `terraform.cacheSize` (10Gi) of `ephemeral-storage`. On nodes
        with small disks, or under a quota, set a smaller `cacheSize` or `resources.requests.ephemeral-storage` first.
    - topic: all
      text: >-
        On nodes without Landlock, the server logs an error and `radial doctor` reports `SandboxMissing` also without Terraform, because
        Helm recipes need the sandbox.
    - topic: terraform
      text: >-
        The provider `azurerm` no longer registers resource providers. For a new subscription whose identity may do that, set the
        environment's variable `ARM_RESOURCE_PROVIDER_REGISTRATIONS=legacy`.
    - topic: azure
      text: >-
        An environment with an Azure credential and no OIDC issuer now uses that of the server's cluster. Workloads that were refused only
        for the missing issuer get their identities. Roles must still be allowed.
    - topic: terraform
      text: >-
        With a sovereign `--azure-endpoint`, an `azurerm` state backend is looked for in that cloud. For one in the public Azure, set
        `backend.endpoint` and the secret's `authorityHost`.
    - topic: azure
      text: >-
        In the drift mode `repair`, a role assignment or a lock that somebody has deleted is created again.
    - topic: azure
      critical: true
      text: >-
        `getSecret()` and references to a key vault now work. If an environment's identity may read the secrets of a vault with
        `enabledForTemplateDeployment`, so may every template that can use that identity.
    - topic: all
      text: >-
        A flag that a command used to ignore now narrows it, or is refused: `-e`, `-a`, `-g` or `-n` that contradicts an id; `-n` beside
        the name of something that runs elsewhere; `-g` beside `deployment/NAME` without `-n`; and `drift -e` with a `-g` of another
        environment.
    - topic: data
      text: >-
        `radial backup restore NAME -e ENV` asks before it copies the data of another environment. Scripts pass `--yes` or the source's
        id.
    - topic: all
      text: >-
        After `radial env switch`, `adopt`, `recovery undelete` and `recovery purge NAME` use that environment too, and `-g` with another
        environment's default group creates in that environment. Deletions print `... deleted from environment NAME`.
    - topic: azure
      critical: true
      text: >-
        A write of a parent now keeps the inline children (security rules, subnets, routes, access policies) that it does not declare.
        Apply each stack or recipe with such lists once unchanged before you remove an item from one: otherwise the item stays in Azure,
        with a warning. That run also records the fields for drift.
        Until then, a removed field, a change of case and a stack's changed secret are not reported.
    - topic: data
      text: >-
        A backup without a claim requests 4Gi (recipe parameter `backupDisk`), and a restore that plus the backup's size.

- commit: "f0b430e3"
  name: "0.2.0"
  lacks: /planes/radius/local/providers/System.Resources/plans
  notes:
    - topic: all
      critical: true
      text: >-
        The controller's role needs `list` on pods. Until the chart or `radial init` has granted it, replaced resources and old connection
        Secrets are kept. It also gains watches for reporting unsupported kinds, and the server's and member clusters' roles gain Dapr's
        `components`.
    - topic: all
      text: >-
        Contributors and Owners can now read the pod logs and the YAML of their resources in granted namespaces. The chart value
        `podLogs.enabled=false` withholds the logs. With `--reuse-values`, they stay off until you set it.
    - topic: all
      text: >-
        Once an Azure credential is granted to an environment, its AKS scopes use that identity and not the server's. Give it the
        cluster's role first.
    - topic: all
      text: >-
        The server gains a role for the tokens of environments, the controller `get` and `patch` on ServiceAccounts, and the operator
        Recipes. Without the chart, apply the manifests in `installation/` before you start the new programs.
    - topic: all
      critical: true
      text: >-
        Rotate secrets that a recipe returned in a value. Such values become secrets at the recipe's next run (`radial resource reconcile`
        is enough); read them through a connection or `listSecrets`.
    - topic: all
      text: >-
        A lone tenant gets three quarters of each [pool](reference/limits.md#shared-pools), such as 7 of 10 Terraform runs, or 1 of 2.
        Raise `--terraform-concurrency` if it needs as many as before.
    - topic: all
      text: >-
        A request beyond its [budget](reference/limits.md#the-budget-of-a-request) is refused, such as a body with 85,000 JSON objects.
    - topic: all
      text: >-
        [Drift](guides/drift.md) is reported, and nothing is repaired. The server watches the kinds that it has applied, and plans each
        Terraform module every hour. `drift.mode: off` ends both for an environment.
    - topic: all
      text: >-
        Earlier versions did not record what they applied, so Radial notices less drift until a resource or a stack runs again. It reports
        the deletion of every object that it may watch. While a resource's recipe and inputs are unchanged, it reports a field that
        another manager has set to something other than the recipe's preview has, but neither compares nor repairs an object with
        generated values. A stack's changed fields are not reported, and its objects are not repaired.
    - topic: all
      text: >-
        The controller's role gains DeploymentTemplates and reads of Flux's sources. Without the chart, apply
        `installation/crd-templates.yaml` to use them.
    - topic: all
      text: >-
        The server watches more kinds [across the cluster](reference/topology.md), with the rights that it already has.
    - topic: all
      text: >-
        Helm recipes need the program `radial-helm` beside `radial-server`. Add it to an image of your own.
    - topic: all
      text: >-
        The default memory limit grows, for Helm recipes and for Terraform. With `--reuse-values`, set
        `server.resources.limits.memory=auto`, and the same for `workers`.
    - topic: all
      text: >-
        The parameter `image` or `backupImage` in a Recipe or a resource, where `radial init` or developer mode has newly registered the
        bundled recipes, as in a new cluster is now refused. Whoever could request a database could run any image, with the database's
        volume, password and backup keys, without the right to create pods. Set a mirror for everybody with `-p image=…` in [`radial
        recipe register`](guides/rules.md#lock-parameters-and-add-rules-to-a-recipe), and remove it from the Recipes. To leave the choice
        to them, add `--unlock-parameter image,backupImage` to that command instead.
    - topic: all
      text: >-
        If you change a resource's environment or application, other than by adding one to a resource without objects, or deploy again
        after changing their namespace, the write fails with `MoveRefused`. Give each environment its own group, or pass
        [`--move`](guides/deployments.md#environments-and-moves).
    - topic: all
      text: >-
        If you rely on Radial to delete a kept, released or unmarked object, or a namespace with the objects of others, it is
        [left](concepts/deletion.md#what-else-is-left), and a stack lists it in `detachedResources`.
    - topic: all
      text: >-
        If you register a parameter that the template does not declare, the registration is refused, instead of failing its resources.
    - topic: all
      text: >-
        If you register `{{context.…}}` as a parameter of a recipe that declares `context`, it is expanded.
    - topic: all
      text: >-
        If you repeat `-e` in `radial recipe register`, the recipe is registered in each environment, not only in the last.
    - topic: all
      text: >-
        If you test a recipe of a built-in type with a snapshot, the recipe gets the type's defaults, as on the server. Update the
        snapshot.
    - topic: workloads
      text: >-
        Add the [health checks](guides/gitops.md) to Argo CD or Flux. Alerts on the generation of a StatefulSet or a DaemonSet now fire
        during a long hold.
    - topic: workloads
      text: >-
        Run `radial adopt` again to link existing Recipes to the workloads behind them.
    - topic: workloads
      text: >-
        If you let another controller rewrite a Recipe's Secret, the Recipe is not Ready (`SecretConflict`) until that stops.
    - topic: workloads
      text: >-
        If you upgrade a connected, ready Deployment with Helm and keep its connections, it rolls out at once, without a hold.
    - topic: workloads
      text: >-
        If you connect a Job that has Kueue's label, or that Flux creates, Kueue alone resumes it. For Flux, `activeDeadlineSeconds`
        includes the hold.
    - topic: workloads
      text: >-
        If you read the health of a workload that is held for a missing Recipe, it is `Degraded`, not `Progressing`, and so is its
        application.
    - topic: templates
      critical: true
      text: >-
        A null in a template is now absent. Entries that Kubernetes stored as `""` disappear at the next deployment. If one is in a
        workload's selector, which cannot change, write `''`.
    - topic: templates
      critical: true
      text: >-
        A name that a template computes can change with the [corrected functions](reference/compatibility.md), for example a hash of a
        `union`. Run a what-if first.
    - topic: templates
      critical: true
      text: >-
        The demo chart and `examples/bicep/shop.bicep` have other types. Upgrading an installed copy replaces its Redis.
    - topic: templates
      text: >-
        If you deploy a StatefulSet with `OnDelete`, or one that is held, from a template, the deployment waits for its pods. The
        annotation `radapp.io/ready-timeout: "0"` skips the wait.
    - topic: templates
      text: >-
        If you use `union`, `items`, `sort`, `split`, `uri`, `uriComponentToString`, `json` or `toObject`, they give [Microsoft's
        results](reference/compatibility.md). Null replaces no value in `union`, and `toObject` fails on a repeated key instead of losing
        items.
    - topic: templates
      text: >-
        If you write `0644` in a file for `loadYamlContent`, it is 644, as in Bicep. Write `0o644` for a file mode.
    - topic: stacks
      text: >-
        If you omit `environment` or `application` when you update a stack, the stack keeps its earlier value instead of taking the
        default.
    - topic: stacks
      text: >-
        If you remove a resource from a stack while one outside it connects to that resource, the update fails and names the user. Remove
        the connection, detach the resource, or delete it by name.
    - topic: terraform
      critical: true
      text: >-
        Files of a Terraform package that were skipped are now applied at its next run: links, and names that contain `.tfstate`. Run
        `radial recipe what-if` first. If a pinned digest does not cover a link that the module needs, pin it again.
    - topic: terraform
      critical: true
      text: >-
        Helm releases may have been left behind. Unless you let the server list Secrets, deleting a `helm_release` left it installed. Look
        for such releases with `helm list -A`.
    - topic: terraform
      critical: true
      text: >-
        Terraform's providers no longer ask a metadata service. If modules rely on the identity of the pod or the node, also for their
        deletion, set `server.config.terraformMetadata: true` before you upgrade, and then move to [an environment's
        identity](guides/cloud-identity.md).
    - topic: terraform
      text: >-
        A Terraform module with secret inputs has all its values sealed if it passes its whole `result` through a function such as
        `coalesce`, or returns a called module's sensitive `result`. Write `result` as an object.
    - topic: terraform
      text: >-
        Keep a namespace's grant until the Terraform states in it are moved or deleted.
    - topic: terraform
      text: >-
        The git that fetches a recipe ignores hooks, credential helpers and `GIT_ASKPASS` in `env`. Use the environment's git credentials.
    - topic: terraform
      text: >-
        Programs of recipes run as users 60736 to 61183, which no account may have and a worker image of your own needs in `/etc/passwd`.
        They use the server's proxy unless `env` sets one; put a proxy with a login into `envSecrets`. Providers are downloaded once more.
    - topic: terraform
      text: >-
        With a `--terraform-mirror` of zip archives, previews keep the unpacked providers in each environment's cache, below
        `--terraform-dir`.
    - topic: terraform
      text: >-
        If you put an older Terraform state back into a backend, runs are refused until you [reset the
        state](guides/terraform-state.md#when-a-state-is-lost).
    - topic: data
      critical: true
      text: >-
        Bundled database servers restart once when their resource first runs the new recipe. They keep their volumes, but one with
        `storage: ""` starts empty. Developer mode and `radial init --recipes-dir` replace the files, so that run is the next write; a
        registration by digest does not change. `radial backup` needs it. Older backups are pruned only from the recipe's own claim.
    - topic: containers
      critical: true
      text: >-
        Register the bundled recipe for `Radius.Compute/containers` again, and rotate the passwords that readers of its Deployments could
        see. Connected containers then roll out once.
    - topic: containers
      text: >-
        To expose gateways, register `builtin:gateways` and deploy again. Manual Dapr resources get their Component at their next
        deployment.
    - topic: builds
      text: >-
        Publish the recipe of `containerImages` again, so that builds get separate cache mounts, and copy the providers' Deployments again
        to use a private CA or a proxy.
    - topic: azure
      critical: true
      text: >-
        A template that may deploy an Azure resource gets Azure's group from `resourceGroup()` if its environment has `providers.azure`.
        That changes `uniqueString(resourceGroup().id)` if only a value from the run switches the resource off. Run a what-if first.
    - topic: azure
      text: >-
        If you change `providers.azure` of an environment whose recipes have created resources there, their runs fail with `MoveRefused`
        until you pass `--move` or restore it.
    - topic: types
      text: >-
        Stored `x-kubernetes-validations`, which had no effect, only warn, also in `status.warning`, until their API version is registered
        again. `radial doctor` lists these types as `RulesInactive`, with the [rules](guides/rules.md) that do not compile. Existing
        registrations of the bundled recipes lock nothing.
    - topic: types
      text: >-
        A type with a [rule](guides/rules.md) that does not compile is now refused. The registration reported success, and the type then
        accepted what the rule was written to refuse. Correct the rule at the position in the error, or remove it: it never had an effect.
        A stored type keeps working.
    - topic: roles
      text: >-
        Give the Owners of an environment the role Contributor on the settings, secret stores and recipe packs with sealed parameters that
        it [links to](reference/roles.md#secrets-of-an-environment) in other groups. Otherwise its recipes fail and name the grant.
    - topic: roles
      text: >-
        Earlier versions did not record a writer's groups. A role through a group keeps working for the settings and secret stores that an
        environment links to. For sealed parameters of a pack in another resource group, the last writer of the environment and of its
        Terraform settings needs the role by name, or writes them once more (`radial resource reconcile`). The same goes for an Owner by
        name who wrote a pack or settings that get the secrets of another resource group.
    - topic: members
      text: >-
        A member cluster has the share of one tenant, and its namespaces together have four times `--tenant-storage-quota`.
    - topic: replicas
      critical: true
      text: >-
        Old replicas still move resources, delete what is kept, and may run an apply twice. Rely on [the rule for
        deletions](concepts/deletion.md) only when all are upgraded.
    - topic: replicas
      text: >-
        Old replicas ignore rules, locks and approval, and an old `radial recipe register` drops those of a recipe. Upgrade all before you
        rely on them.
    - topic: replicas
      text: >-
        If you kill a worker on PostgreSQL during an apply, a destroy or a build, the operation resumes [when the program has certainly
        ended](reference/operations.md#failure-handling), not after 2 s.
    - topic: replicas
      text: >-
        If you read `/watch/changes` while a long transaction stalls PostgreSQL's feed, instead of a `reset`, you get the waiting changes
        with one shared `seq`, and later again with their own.
    - topic: scripts
      text: >-
        If you use `--exit-code` or `--check` of a what-if, changes inside recipes count, and so does what is unknown, such as a Helm
        upgrade. A potential deletion is `unsupported`. A what-if now runs Terraform plans, for up to 45 s.
    - topic: scripts
      text: >-
        If you read `health` in a graph, it now includes the pods and objects of a resource, so one whose pod crashes is no longer
        `Provisioned`. Read `provisioningState` for the result of the last operation.
    - topic: scripts
      text: >-
        If you read ids from the text of a what-if, a stack or a refused deletion, it has names. `-o json` and `-o name` are unchanged.
    - topic: scripts
      text: >-
        If you use the exit code of `radial why` or `wait`, a StatefulSet or DaemonSet in the middle of a rollout is not ready, and
        neither is an application or environment with a member that is not. A suspended CronJob is ready, and so is a paused Deployment
        with nothing to roll out.

- commit: "3303ff6"
  name: "0.1.0"
  lacks: /planes/radius/local/providers/System.Resources/permissions
  notes:
    - topic: all
      critical: true
      text: >-
        The audit log is trimmed a minute after the first start if it exceeds 90 % of 1Gi. To keep it whole, first raise
        `--audit-max-size` (`server.limits.auditMaxSize`) or set it to 0.
    - topic: all
      critical: true
      text: >-
        Changing a recipe's registration or a connected value now [runs the affected recipes and containers at
        once](reference/recipe-changes.md#how-changes-reach-the-cluster), and deletes outputs that a new template lacks. The upgrade
        itself runs nothing; an earlier change applies with a resource's next write or refresh.
    - topic: all
      critical: true
      text: >-
        Older servers, CRDs and controllers ignore [retention](concepts/deletion.md#retain-data). Upgrade all before you rely on it.
    - topic: all
      critical: true
      text: >-
        A tenant's finished operations are deleted early once they exceed a quarter of its quota.
    - topic: all
      critical: true
      text: >-
        Secure recipe parameters stay readable until their environment, recipe pack or resource is next written (`radial resource
        reconcile` is enough), and in the status of resources until their next run. Readers and backups have had them.
    - topic: all
      critical: true
      text: >-
        Look for an unexpected `owner` in your groups (`radial resource list TYPE -g GROUP -o json`). Delete that Recipe and rotate the
        secrets.
    - topic: all
      text: >-
        If you have private registries (with their token services and blob storage), `UserOwned` clusters or AKS clusters, list them in
        [`--allow-private-addresses`](operate/private-addresses.md). `--template-hosts=*` now covers only public hosts. Behind a proxy
        that filters or resolves names, list public hosts too.
    - topic: all
      text: >-
        If you have addresses that redirect, configure the final address: [fewer redirects](reference/limits.md#outgoing-requests) are
        followed, also by `radial login`.
    - topic: all
      text: >-
        If you have run `radial init` on a cluster with the chart, run the new `radial init` before `helm upgrade`, or pass
        `--force-conflicts`.
    - topic: all
      text: >-
        If you use `helm template`, pass your cluster's `--kube-version`.
    - topic: all
      text: >-
        If you have `AZURE_CLIENT_ID` with a managed identity, unset it to keep the system-assigned identity.
    - topic: all
      text: >-
        Upgrade every replica and controller before you use registered clusters, registry logins, signatures, `values` and `valuesFrom`,
        `radial adopt`, a template beyond 4 MiB with white space, or a namespace of types beyond 4 MiB or 200,000 values. Until then, old
        replicas apply no worker shares, and an old controller's reads are limited only to its cluster and it deletes no replaced objects.
    - topic: all
      text: >-
        `radial init` never replaces a registered recipe; unregister one to get the new version. On an HTTPS server, it registers recipes
        only with `--recipe-registry` or `--recipes-dir`.
    - topic: all
      text: >-
        The first write of each resource runs its recipe. Later writes that change nothing do not, so they no longer repair deleted
        objects: use `radial resource reconcile`. Recipes of `Radius.Compute/containerImages` run on every write.
    - topic: all
      text: >-
        Each tenant, root included, has a [storage quota and limits on requests](reference/limits.md). Existing resources count from their
        next write. Older command lines do not retry a 429. A resource with an id beyond 2,048 bytes can be deleted only with its group.
    - topic: all
      text: >-
        One tenant gets at most 24 of 32 workers. Raise `--max-operation-concurrency` by a third if it needs as many as before. Its
        backlog raises `RadialOperationsWaiting` instead of `RadialWorkersSaturated`.
    - topic: all
      text: >-
        Waiting operations [no longer occupy a worker](reference/operations.md#sharing-the-workers), so more run at once and the server
        may need more memory.
    - topic: all
      text: >-
        Files and bodies: they are read [strictly](reference/files.md): no repeated key, second document, invalid UTF-8, binary `-p
        name=@FILE`, or empty file, which cleared a resource's properties. A byte order mark is dropped and UTF-16 decoded, so such a
        secret changes when it is next set.
    - topic: all
      text: >-
        YAML: unquoted `yes`, `NO`, `0644` and `1_000` stay text unless the schema asks for a boolean or a number. In free-form values,
        such as a recipe's parameters, write `true`, `false`, `0o644` and `1000`.
    - topic: all
      text: >-
        An existing `radapp.io/protect` takes effect. The controller restores the Secrets that it wrote.
    - topic: all
      text: >-
        `helm uninstall` releases held rollouts, and removes finalizers and deny policies (`--no-hooks` skips this). It needs the
        controller's image even with `controller.enabled=false`. After reinstalling, apply each stack again.
    - topic: all
      text: >-
        A server without its database waits instead of exiting. `radial_store_up` is also 0 when the store takes no writes.
    - topic: all
      text: >-
        `radial wait` gives up after 15 minutes (`--timeout 0` does not). `radial login` requests the scope `groups` only if the issuer
        advertises it. `radial dev start` refuses a directory of another user, or one that everybody may write.
    - topic: workloads
      critical: true
      text: >-
        A Recipe's parameter that its type declares through `$ref`, `allOf`, `anyOf` or `oneOf` was not sealed. Remove it from the Recipe,
        add it again, and rotate it if it is sensitive.
    - topic: workloads
      text: >-
        If you have StatefulSets, DaemonSets, Jobs or CronJobs with Radial's annotations, expect them to be adopted, and to roll out if
        they declare connections.
    - topic: workloads
      text: >-
        If you have users who may write Recipes, review them: `spec.valuesFrom` lets them read the namespace's Secrets.
    - topic: workloads
      text: >-
        You may need a new role or grant for a Recipe or workload that joins another namespace's application or a group that people made,
        connects to resources there, or requests containers or services: [A role for its
        namespace](reference/roles.md#namespace-permissions). Its condition shows the command.
    - topic: workloads
      text: >-
        Remove the injected `env` entries from any copy of a connected Deployment, which keeps the original's Secret
        (`VariablesOverridden`).
    - topic: workloads
      critical: true
      text: >-
        A workload rolls out if a connection value was a rounded number (9007199254740993, 1.0), has 128 KiB or more, or contains a NUL.
    - topic: workloads
      text: >-
        `$(CONNECTION_…)` is expanded from a Deployment's next rollout on, and a `value: ""` over an injected variable applies with its
        next write.
    - topic: workloads
      text: >-
        The controller writes each Recipe's status once. A downgrade of the controller writes each Recipe's resource once.
    - topic: workloads
      text: >-
        What a Recipe replaces is deleted only after connected workloads have rolled out, so allow quota for both.
    - topic: templates
      critical: true
      text: >-
        A name that a template computes from `dateTimeAdd` can change, because a month now has 30 days and a year 365, as in ARM.
    - topic: templates
      critical: true
      text: >-
        Outputs that a template computed from a secret stay visible until its next deployment.
    - topic: templates
      text: >-
        You may need a new role or grant for a recipe that gives its resources an id of another group: name that id in its resource or
        environment.
    - topic: templates
      text: >-
        A deployment's [32 MiB](reference/template-language.md#limits) also count evaluated resources, outputs and nested templates. Split
        one that exceeds them.
    - topic: templates
      text: >-
        Templates: a misspelt member is refused, and so is `onlyIfNotExists` on a module. So are constraints that were not checked: a
        short tuple, a broken one behind `$ref`, and `validate` in an output's type. Validation and previews find mistakes in outputs,
        asserts and conditions.
    - topic: templates
      text: >-
        Expressions: `less` and `greater` order text alphabetically, and `format` formats fractions. Parameter values are not evaluated by
        `outer` deployments, and `{{context.…}}` stays text in a resource's own parameters.
    - topic: templates
      text: >-
        An output [computed from a secret](reference/template-language.md#secrets) is secure whatever its type; read it with
        `listOutputsWithSecureValues`. In a recipe without `result`, it becomes a secret of the resource. Secure parameters read as
        `null`, and a recipe's `values` that are named like a secret of the type move to `listSecrets`.
    - topic: templates
      text: >-
        Templates wait until a Job has completed and a `LoadBalancer` has an address, and fail with a failed Job or Pod.
        `radapp.io/ready-timeout: "0"` skips the wait.
    - topic: stacks
      text: >-
        Update each stack, so that its deny policy gets the new exemption for controllers.
    - topic: stacks
      text: >-
        A stack whose scope leads to another cluster fails with `TargetMismatch` until you pass `--action-on-unmanage detach`. Detaching
        from an unreachable cluster succeeds, and leaves the labels and deny policies there.
    - topic: terraform
      critical: true
      text: >-
        Version 0.1.0 cannot reseal Terraform state, or restore a backup that contains it. Upgrade every replica and `radial` first.
    - topic: terraform
      text: >-
        If you have recipes of the kind `terraform`, review them, and [what modules can reach](guides/terraform.md#server-settings). They
        now run in developer mode and with `--terraform`.
    - topic: terraform
      text: >-
        Write each environment once, so that later changes of its `terraformSettings` refresh its resources.
    - topic: data
      critical: true
      text: >-
        Do not register the bundled recipes over [the legacy ones](reference/data-services.md#legacy-templates). Registered recipes stay
        as they are. New registrations get the current templates, which claim 8Gi for each server.
    - topic: data
      critical: true
      text: >-
        The bundled recipes return `redis://default:…`, `amqp://…/%2F` and `postgresql://…?sslmode=disable`. At a recipe's next run, its
        workloads roll out, and servers with `storage` restart. A RabbitMQ that already crashes needs `chmod 400` on its `.erlang.cookie`.
    - topic: containers
      text: >-
        If you have Gateways, check their `allowedRoutes`: whoever may deploy to a namespace can now create routes there.
    - topic: builds
      text: >-
        Images: a resource's `registry` and `registrySecretName` are ignored, and a recipe that returns `imageBuild` needs
        [builds](guides/images.md).
    - topic: roles
      text: >-
        If you have environments that group Owners wrote, review them and their recipes. They keep granting the namespaces that they name,
        as do those written through an old replica.
    - topic: roles
      text: >-
        You may need a new role or grant for a group's Owner who deploys to a namespace: [Grant the
        namespace](operate/cluster-access.md#granting-a-namespace) to the group.
    - topic: roles
      text: >-
        You may need a new role or grant for recipes that follow an application's `kubernetesNamespace`: `radial env update ENV
        --allow-namespace NS`, unless only root wrote the resource, application and environment.
    - topic: roles
      text: >-
        You may need a new role or grant for cluster-scoped objects, token Secrets or the platform's namespaces, also in an existing stack
        or a recipe: [Root](operate/cluster-access.md#objects-restricted-to-root), and for the last two [an exemption of the server's
        account](operate/cluster-access.md#the-servers-own-account). Radial needs a namespace of its own.
    - topic: roles
      text: >-
        You may need a new role or grant for privileged pods, Roles, RoleBindings or `externalIPs`: root, or [a label on the
        namespace](operate/cluster-access.md#privileged-workloads).
    - topic: roles
      text: >-
        You may need a new role or grant for a Controller whose assignment is stored in a resource group: repeat `radial role assign` as
        an Owner of the plane.
    - topic: roles
      text: >-
        You may need a new role or grant for writing `owner`; keysets; `/openapi/v3`: Controller or Owner of the plane; Owner of the
        plane; any role.
    - topic: settings
      text: >-
        If you have `recipeConfig`, `bicepSettings` or `terraformSettings`, check them: they [take
        effect](guides/registries.md#private-registries), and recipes fail if they are malformed or missing. Look for environments that
        name another group's settings; only new references need permission to read their secrets.
    - topic: members
      text: >-
        You may need a new role or grant for member clusters: update the roles `radial-server` and `radial-calls`. They need `get` on
        namespaces and ServiceAccounts, CronJobs for `backupSchedule`, and reads of Recipes, DaemonSets and events, which are `Unknown`
        until then. Under the controller's old role, only Deployments are adopted.
    - topic: services
      text: >-
        If you have a storage credential in rotation, let it finish.
    - topic: services
      text: >-
        If you have the GCP provider, with Workload Identity on only some node pools, add the
        [`nodeSelector`](services/enable.md#google-cloud-provider) to your copy.
    - topic: services
      text: >-
        A replaced storage key [stays valid while pods use it](services/rotate-a-credential.md#keys-in-use-are-not-revoked). If you roll
        back only the operator, remove the annotation `ankka.thinkmorestupidless.com/credential-generation-in-use` from cloud requests, or
        their old keys are never revoked. A rotation at the key limit is `Waiting`, and a changed identity binding replaces a service's
        instances.
    - topic: replicas
      critical: true
      text: >-
        Old replicas lose sealed recipe parameters on a GET and PUT. Finish the upgrade before you write anything that has secure
        parameters.
    - topic: replicas
      critical: true
      text: >-
        Old replicas ignore a [recipe rollout](guides/change-a-recipe.md#roll-it-out): they run the registered recipe for every resource,
        and return the rollout's parameters from `listSecrets`. Start one after the upgrade, and finish or undo it before a downgrade.
    - topic: replicas
      text: >-
        If you have PostgreSQL, allow one more connection for each process with workers, and keep the replicas' clocks in step during the
        upgrade. Keep a new replica running, because an idle old one may miss its expired leases.
    - topic: replicas
      text: >-
        An operation that [crashes its process](reference/operations.md#crashes) repeatedly fails. With PostgreSQL, operations other than
        running programs pause after 1 s without the database, unless you set `--fast-takeover=false`.
    - topic: oidc
      text: >-
        If you have root users from OIDC, `--client-ca-file` or `--front-proxy-ca-file`, name them in `--roots`, or set
        [`--oidc-shared-with-cluster`](reference/authentication.md#oidc-issuers). The cluster's RBAC no longer makes them root.
    - topic: oidc
      text: >-
        If you have OIDC prefixes that overlap each other or `system:`, change them, or the server does not start. Other callers with an
        issuer's prefix, and `system:` names from your own proxy, get 401.
    - topic: scripts
      text: >-
        In a `go.mod`, require `github.com/radial-project/radial`, and remove the lines for its `api` and `providers/…` modules.
    - topic: scripts
      text: >-
        Requests: 400 for a misspelt member, values outside a missing `properties`, `%` in a new name, an enum value of the wrong type, or
        a name that differs from a sensitive one only in case. 409 for a PUT or PATCH of a resource that a cluster object owns, and for
        deleting a built-in type. 412 for an empty `If-Match`.
    - topic: scripts
      text: >-
        A page of a list ends at about 2 MiB. The `Location` of a failed operation returns 400, or 409 if it was canceled. Unknown paths
        return 403 except to root. In `/openapi/v3`, `example`, `examples`, `components` and `externalDocs` have the prefix `x-`.
    - topic: scripts
      text: >-
        Messages, log lines and text output are reworded, and repeated denials are [counted](operate/audit.md). Match error codes,
        condition reasons, exit codes and JSON fields, which are unchanged.
