namespace: Applications.Messaging
types:
  rabbitMQQueues:
    description: A RabbitMQ queue.
    aliases: [Applications.Link/rabbitMQMessageQueues, Applications.Link/rabbitMQQueues]
    apiVersions:
      2023-10-01-preview:
        schema:
          type: object
          properties:
            queue: {type: string}
            host: {type: string}
            port: {type: integer, format: int32, minimum: 1, maximum: 65535}
            vHost: {type: string}
            username: {type: string}
            tls: {type: boolean}
            secrets:
              type: object
              x-radius-sensitive: true
              properties:
                password: {type: string}
                uri: {type: string}
          required: [environment]
