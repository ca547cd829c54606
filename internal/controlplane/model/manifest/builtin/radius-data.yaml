# Databases of the Radius.* types. A recipe fills the read-only properties.
namespace: Radius.Data
types:
  postgreSqlDatabases:
    description: A PostgreSQL database with an administrator whose password is specified here or chosen by the recipe.
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            size: {type: string, enum: [S, M, L], default: S, description: Size of the server.}
            database: {type: string, default: postgres_db, description: Name of the database.}
            username: {type: string, description: Name of the administrator.}
            password: {type: string, x-radius-sensitive: true, description: Password of the administrator.}
            initSql: {type: string, description: SQL that runs when the data directory is empty.}
            host: {type: string, readOnly: true, description: Host name of the server.}
            port: {type: string, readOnly: true, description: Port of the server.}
          required: [environment]

  mySqlDatabases:
    description: A MySQL database with an administrator whose password is specified here or chosen by the recipe.
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            database: {type: string, default: mysql_db, description: Name of the database.}
            version: {type: string, enum: ['5.7', '8.0', '8.4'], default: '8.4', description: Version of the server.}
            username: {type: string, description: Name of the administrator.}
            password: {type: string, x-radius-sensitive: true, description: Password of the administrator.}
            host: {type: string, readOnly: true, description: Host name of the server.}
            port: {type: integer, readOnly: true, description: Port of the server.}
          required: [environment]

  sqlServerDatabases:
    description: A SQL Server database with an administrator whose password is specified here.
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            database: {type: string, default: appdb, description: Name of the database.}
            username: {type: string, description: Name of the administrator.}
            password: {type: string, x-radius-sensitive: true, description: Password of the administrator.}
            host: {type: string, readOnly: true, description: Host name of the server.}
            port: {type: string, readOnly: true, description: Port of the server.}
          required: [environment, database, username, password]

  mongoDatabases:
    description: A MongoDB database. The recipe returns its connection string as a secret.
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            database: {type: string, default: mongo_db, description: Name of the database.}
            endpoint: {type: string, readOnly: true, description: Address of the server.}
            secrets:
              type: object
              readOnly: true
              properties: {name: {type: string, readOnly: true}, connectionString: {type: string, readOnly: true}}
          required: [environment]

  redisCaches:
    description: A Redis cache. The recipe returns its URL, which contains the access key, as a secret.
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            size: {type: string, enum: [S, M, L], default: S, description: Size of the cache.}
            host: {type: string, readOnly: true, description: Host name of the server.}
            port: {type: integer, readOnly: true, description: Port of the server.}
            secrets:
              type: object
              readOnly: true
              properties: {name: {type: string, readOnly: true}, url: {type: string, readOnly: true}}
          required: [environment]

  neo4jDatabases:
    description: A Neo4j database whose credentials are stored in a named secret.
    apiVersions:
      2025-09-11-preview:
        schema:
          type: object
          properties:
            secretName: {type: string, description: Name of the secret that holds the credentials.}
            database: {type: string, description: Name of the database.}
            host: {type: string, readOnly: true, description: Host name of the server.}
            port: {type: integer, readOnly: true, description: Port of the server.}
          required: [environment, secretName]
