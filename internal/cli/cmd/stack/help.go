package stack

const applyHelp = `Deploy a Bicep file or an ARM template as a stack. The stack remembers what it has created, and
deletes what you remove from the file. To promote a version, apply the same file and parameters to
the next environment. A file shop.bicep with a container and its Redis looks like this:

  extension radius
  param environment string // -e sets it
  param tag string
  resource shop 'Radius.Core/applications@2025-08-01-preview' = {
    name: 'shop'
    properties: { environment: environment }
  }
  resource cache 'Radius.Data/redisCaches@2025-08-01-preview' = {
    name: 'shop-cache'
    properties: { environment: environment, application: shop.id }
  }
  resource web 'Radius.Compute/containers@2025-08-01-preview' = {
    name: 'shop-web'
    properties: {
      environment: environment
      application: shop.id
      containers: { web: { image: 'nginx:${tag}', ports: { http: { containerPort: 80 } } } }
      connections: { cache: { source: cache.id } }
    }
  }

Each application needs a stack of its own. Those of one environment share its group and its
namespace, so give their resources different names, or each a group (-g) and a namespace.

If the deployment fails, nothing is deleted, and radial why explains the failure. A resource that
cannot be deleted stays managed, and the next run tries again. If the environment requires approval,
the command waits for it (see radial plan --help).

A stack keeps its parameters "environment" and "application" (-e and -a). Changing them needs --move.`

const applyExample = `  radial stack apply shop -f shop.bicep -e staging -p tag=1.27
  radial stack apply shop -f shop.bicep -e production -p tag=1.27`

const previewHelp = `Show what radial stack apply would create, change and delete, down to the Kubernetes objects, and
change nothing. It takes the same file and flags. radial stack apply --help shows such a file.`

const previewExample = `  radial stack what-if shop -f shop.bicep -e staging -p tag=1.27
  radial stack what-if shop -f shop.bicep -e production -p tag=1.27 --save-plan`
