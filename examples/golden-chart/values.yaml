# application names the application in Radial's graph. If it is empty, the namespace supplies the name.
application: ""

# image is required. The site must listen on port, and read its database's address and password from DATABASE_URL.
image: ""
port: 8080
replicas: 1
readinessPath: /

# host is the site's public name. If it is empty, the chart has no Ingress.
host: ""

database:
  storage: 8Gi
  # Retain keeps the database after helm uninstall. Delete suits previews.
  deletionPolicy: Retain

# The migration runs in the same image, after the first installation and before each upgrade. If args is empty, there is none.
migration:
  args: [migrate]
  podAnnotations: {}
