# Databases and caches. A recipe returns the public values and the secrets; with
# resourceProvisioning manual, the user specifies them. listSecrets returns each secret under its own name.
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
            tls: {type: boolean, description: Whether the server uses TLS.}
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
