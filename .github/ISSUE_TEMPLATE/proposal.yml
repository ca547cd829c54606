name: Proposal
description: A task is hard or impossible with Radial.
labels: [enhancement]
body:
  - type: textarea
    attributes:
      label: What are you trying to do, and how do you do it today?
    validations:
      required: true
  - type: textarea
    attributes:
      label: What should Radial do?
      description: An example of the command or manifest helps most.
