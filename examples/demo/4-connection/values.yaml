# The TODO web site. On the simulated node of the development cluster no image is pulled and no process runs.
container:
  image: ghcr.io/radius-project/samples/demo:latest
redis:
  size: '' # S, M or L; empty means the type's default
