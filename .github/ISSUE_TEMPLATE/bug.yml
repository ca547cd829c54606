name: Bug
description: Radial does something other than its manual says.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Remove secrets from everything that you paste. Report a vulnerability privately, as SECURITY.md describes.
  - type: textarea
    attributes:
      label: What happened, and what did you expect?
      description: Say first if data was lost, or if Radial reported success for something that did not happen.
    validations:
      required: true
  - type: textarea
    attributes:
      label: Steps to repeat it
      description: Give the commands and manifests, for developer mode (`radial dev start`) if you can.
    validations:
      required: true
  - type: textarea
    attributes:
      label: Installation
      description: Paste the output of `radial version`, `radial doctor` and `kubectl version`.
      render: text
