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

- name: retained-account-loses-container
  finding: clouds 1
  description: A storage account with the tag Retain is kept, but its container is deleted.
  failure: '[\w-]+ by \w+: Data: Azure/SITE<azure>/blobServices/default/containers/data was deleted although it is marked to be kept'
  after: ['toggle \S+ keep']
  history: |
    add a/config/owl azure
    toggle a/config/owl keep
    remove a/config/owl
