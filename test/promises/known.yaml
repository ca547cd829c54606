# These are the promises (docs/concepts/promises.md) that Radial breaks today. A generated history ends at one of them without failing.
# Remove an entry when you mend its fault, and move its history to the folder histories: TestKnownFailuresStillHappen fails until you do.
#
#   name         identifies the entry.
#   finding      says where the fault was first seen: in a trial by that name, or by the suite.
#   description  says what goes wrong.
#   failure      is a regular expression for a whole line of the failure: "VERB by WAY: PROMISE: TEXT", with <driver> for an item.
#   after        has regular expressions, each of which must match a whole step of the history.
#   history      is a short history that ends at the failure.
#   tries        is how often that is run, if the failure depends on a race.
#
# Keep failure and after so narrow that they cannot hide another fault.

- name: repair-of-module-deletes-added-key
  finding: control 6
  description: The repair of a Terraform module removes a key that somebody else has added to its ConfigMap.
  failure: '[\w -]+: Data: ConfigMap/<terraform> has lost a key of somebody else in a repair'
  after: ['hand \S+ extend']
  history: |
    add a/stack/yak terraform
    hand a/stack/yak extend
    repair a/stack/yak

- name: added-key-is-drift-in-module
  finding: control 6
  description: A key that somebody else has added to the ConfigMap of a Terraform module is reported as drift.
  failure: 'check by \w+: Truth: <terraform> is as declared, but the check finds drift'
  after: ['hand \S+ extend']
  history: |
    add a/deploy/emu terraform
    hand a/deploy/emu extend
    check a/deploy/emu

- name: replaced-field-is-no-drift
  finding: control 7
  description: A variable that came from a Secret, and that kubectl set env has replaced with a text, is no drift.
  failure: '[\w -]+: Truth: Deployment/<objects> has another \$TOKEN than declared, but (the check finds no drift|the repair has succeeded|no drift is left to repair)'
  after: ['hand \S+ set-env']
  history: |
    add a/inline/yak objects
    hand a/inline/yak set-env
    check a/inline/yak

- name: replaced-field-blocks-release
  finding: control 7
  description: After kubectl set env has replaced a variable that came from a Secret, every release fails.
  failure: '[\w -]+: A way on: the request fails, and no step that it names helps: .*may not be specified when `value` is not empty.*'
  after: ['hand \S+ set-env']
  history: |
    add a/stack/yak objects
    hand a/stack/yak set-env
    edit a/stack/yak

- name: undone-hotfix-blocks-release
  finding: control 8
  description: After kubectl set image and kubectl rollout undo, every release with another image fails, also after a repair.
  failure: '[\w -]+: A way on: the request fails, and no step that it names helps: .*\.image: conflict with "kubectl" using apps/v1: .*'
  after: ['hand \S+ undo']
  history: |
    add a/deploy/owl compute
    hand a/deploy/owl undo
    edit a/deploy/owl

- name: changed-secret-blocks-release
  finding: control 8
  description: After a change by hand of a Secret's key that comes from a secure parameter, every release fails, also after a repair.
  failure: '[\w -]+: A way on: the request fails, and no step that it names helps: .*Secret SITE/<objects>-login: .*conflict with "kubectl-patch".*'
  after: ['hand \S+ password']
  history: |
    add a/stack/owl objects
    hand a/stack/owl password
    edit a/stack/owl

- name: stack-omits-drift-of-its-resources
  finding: control 9, daily 7
  description: The check and the repair of a stack succeed without looking at the objects of its resources.
  failure: '(check|repair)-stack by \w+: Truth: \w+/<(bicep|helm|terraform|nested|container|compute)>\S* (is missing|has another \w+ than declared), but the (check finds no drift|repair has succeeded)'
  after: ['hand .*']
  history: |
    add a/inline/owl compute
    hand a/inline/owl erase
    check-stack a/inline

- name: repair-leaves-old-address
  finding: control 10
  description: A repair makes a Service again, and the resource goes on handing out the old address.
  failure: '[\w -]+: Truth: Resource/<(bicep|helm|terraform|nested)> hands out another address than its Service has, but .*'
  after: ['hand \S+ erase-service']
  history: |
    add a/api/owl bicep
    hand a/api/owl erase-service
    repair a/api/owl

- name: release-leaves-hotfix
  finding: daily 7
  description: >-
    A request skips a resource whose declaration is unchanged. It succeeds without a warning, although somebody has changed
    or deleted an object of that resource.
  failure: '[\w-]+ by (stack|deploy|api): Truth: \w+/<(bicep|helm|terraform|nested|container|compute)>\S* (is missing|has another \w+ than declared), but the request has succeeded after a change by hand'
  after: ['hand \S+ (patch|password|erase|erase-service)']
  history: |
    add a/deploy/owl compute
    add a/deploy/yak nested
    hand a/deploy/owl patch
    edit a/deploy/yak

- name: nested-value-deletes-volume
  finding: authors 1
  description: A resource that sets one key of a chart's nested value drops the registered keys beside it, and so loses its volume.
  failure: '[\w-]+ by \w+: Data: PersistentVolumeClaim/<helm>-data was deleted although it is still declared'
  after: ['toggle \S+ tier']
  history: |
    add a/api/yak helm
    toggle a/api/yak tier

- name: nested-value-drops-volume
  finding: authors 1
  description: The same where a preview lists the deletion, or the resource is new. The request succeeds without the volume.
  failure: '[\w-]+ by \w+: Truth: PersistentVolumeClaim/<helm>-data is missing, but the request has succeeded'
  after: ['toggle \S+ tier']
  history: |
    add a/stack/yak helm
    toggle a/stack/yak tier

- name: added-secret-is-not-sealed
  finding: authors 4
  description: A secret that a registration adds to a chart's map of settings is stored and shown in plain text.
  failure: 'register-secret: Secrecy: a secret appears in the output of radial env show'
  after: ['register-secret \w']
  history: |
    add a/recipe/owl helm
    register-secret a

- name: retained-account-loses-container
  finding: clouds 1
  description: A storage account with the tag Retain is kept, but its container is deleted.
  failure: '[\w-]+ by \w+: Data: Azure/SITE<azure>/blobServices/default/containers/data was deleted although it is marked to be kept'
  after: ['toggle \S+ keep']
  history: |
    add a/config/owl azure
    toggle a/config/owl keep
    remove a/config/owl
