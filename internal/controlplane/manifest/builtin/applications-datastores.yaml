# Databases and caches. Of each, a recipe computes the readable values and returns the secrets; with
# resourceProvisioning manual, all are given. Secrets are answered by listSecrets under their own names.
namespace: Applications.Datastores
types:
  redisCaches:
    description: A Redis cache.
    aliases: [Applications.Link/redisCaches]
    apiVersions:
      2023-10-01-preview:
        schema:
          type: object
          properties:
            host: {type: string, description: Host name of the server.}
            port: {type: integer, format: int32, minimum: 1, maximum: 65535}
            username: {type: string}
            tls: {type: boolean, description: Whether the server speaks TLS.}
            secrets:
              type: object
              x-radius-sensitive: true
              properties:
                connectionString: {type: string}
                password: {type: string}
                url: {type: string}
          required: [environment]

  mongoDatabases:
    description: A MongoDB database.
    aliases: [Applications.Link/mongoDatabases]
    apiVersions:
      2023-10-01-preview:
        schema:
          type: object
          properties:
            host: {type: string}
            port: {type: integer, format: int32, minimum: 1, maximum: 65535}
            database: {type: string}
            username: {type: string}
            secrets:
              type: object
              x-radius-sensitive: true
              properties:
                connectionString: {type: string}
                password: {type: string}
          required: [environment]

  sqlDatabases:
    description: An SQL database.
    aliases: [Applications.Link/sqlDatabases]
    apiVersions:
      2023-10-01-preview:
        schema:
          type: object
          properties:
            server: {type: string}
            port: {type: integer, format: int32, minimum: 1, maximum: 65535}
            database: {type: string}
            username: {type: string}
            secrets:
              type: object
              x-radius-sensitive: true
              properties:
                connectionString: {type: string}
                password: {type: string}
          required: [environment]
