# These are the promises (docs/concepts/promises.md) that Radial breaks today. A generated history ends at one of them without failing.
# Remove an entry when you mend its fault: TestKnownFailuresStillHappen fails until you do.
#
#   name         identifies the entry.
#   finding      says where the fault was first seen: in a trial by that name, or by the suite.
#   description  says what goes wrong.
#   failure      is a regular expression for a whole line of the failure: "VERB by WAY: PROMISE: TEXT", with <driver> for an item.
#   after        has regular expressions, each of which must match a whole step of the history.
#   history      is a generated history, shortened, that ends at the failure.
#   tries        is how often that is run, if the failure depends on a race.
#
# Keep failure and after so narrow that they cannot hide another fault.

- name: moved-item-is-lost
  finding: control 1
  description: >-
    A resource that a second stack or template declares is refused with the advice to remove it from its owner first.
    That deletes it, and the second owner makes it again, empty.
  failure: 'move by (stack|inline|git|config): A way on: \S+ was lost by following the advice: .* remove (the resource|it) from its owner first.*'
  after: ['move .*']
  history: |
    add a/stack/owl bicep
    move a/stack/owl git2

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

- name: undone-hotfix-blocks-release
  finding: control 8
  description: After kubectl set image and kubectl rollout undo, every release with another image fails, also after a repair.
  failure: '[\w -]+: A way on: the request fails, and no step that it names helps: .*\.image: conflict with "kubectl" using apps/v1: .*'
  after: ['hand \S+ undo']
  history: |
    add a/deploy/owl compute
    hand a/deploy/owl undo
    edit a/deploy/owl

- name: stack-omits-drift-of-its-resources
  finding: control 9, daily 7
  description: The check and the repair of a stack succeed without looking at the objects of its resources.
  failure: '(check|repair)-stack by \w+: Truth: \w+/<(bicep|helm|terraform|nested|container|compute)>\S* (is missing|has another \w+ than declared), but the (check finds no drift|repair has succeeded)'
  after: ['hand .*']
  history: |
    add a/inline/owl compute
    hand a/inline/owl erase
    check-stack a/inline

- name: drift-ignores-environment-flag
  finding: control 9, daily 8
  description: radial drift check and repair ignore -e for a stack, and look in the group default.
  failure: '(check|repair)-stack by stack: Truth: the (check for drift|repair) fails: The resource /planes/radius/local/resourceGroups/default/providers/Microsoft.Resources/deploymentStacks/stack2? was not found\.'
  after: ['(check|repair)-stack .*']
  history: |
    add a/stack/owl objects
    repair-stack a/stack

- name: why-calls-healthy-container-broken
  finding: daily 3
  description: radial why calls a healthy Radius.Compute/containers not ready, because of a label that the bundled recipe has written.
  failure: 'why by \w+: Truth: <compute> is ready, but radial why says otherwise: Deployment SITE/<compute>: the label radapp.io/application has no effect \(AnnotationIgnored\)'
  after: ['add \S+ compute']
  history: |
    add a/git/yak compute
    why a/git/yak

- name: cascade-races-stack
  finding: daily 5
  description: The cascading deletion of a group deletes a stack and its resources at once, and fails halfway on its own operation.
  failure: 'cascade: A way on: the cascade has deleted data and then failed: The target resource is in progress state: Deleting\.'
  after: ['cascade \w group', 'add \w/(stack|inline|git|config)/.*']
  tries: 8
  history: |
    add a/inline/owl terraform
    add a/inline/yak bicep
    cascade a group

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
