apiVersion: v2
name: app
version: 1.0.0
description: An application with a migration. The type values in release.go describes its values.
