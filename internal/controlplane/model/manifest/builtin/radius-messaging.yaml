namespace: Radius.Messaging
types:
  rabbitMQ:
    description: A RabbitMQ broker with one queue.
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            queue: {type: string, default: jobs, description: Name of the durable queue that the recipe declares.}
            username: {type: string, default: radius, description: Name that clients authenticate as.}
            password:
              type: string
              description: 'ID of a Radius.Security/secrets resource with a password entry. If omitted, the recipe generates one.'
            host: {type: string, readOnly: true, description: Host name of the broker.}
            port: {type: integer, readOnly: true, description: AMQP port of the broker.}
            secrets:
              type: object
              readOnly: true
              properties: {name: {type: string, readOnly: true}, password: {type: string, readOnly: true}}
          required: [environment]

  kafka:
    description: A topic of a Kafka cluster. The recipe returns its connection string as a secret.
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            topic: {type: string, default: events, description: Name of the topic.}
            host: {type: string, readOnly: true, description: Address of a broker.}
            secrets:
              type: object
              readOnly: true
              properties: {name: {type: string, readOnly: true}, connectionString: {type: string, readOnly: true}}
          required: [environment]
