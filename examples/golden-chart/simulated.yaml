# These values are for developer mode, where no container runs. The annotation makes the simulated node complete the Job.
migration:
  podAnnotations:
    fakenode/fate: succeed
