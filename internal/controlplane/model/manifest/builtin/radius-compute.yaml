# Workloads that recipes render.
namespace: Radius.Compute
types:
  containerImages:
    description: An image that a recipe builds and pushes.
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            tag: {type: string, description: Tag of the image; derived from the inputs when absent.}
            build:
              type: object
              properties:
                source: {type: string, description: A Git URL or a directory of the configured build contexts.}
                dockerfile: {type: string}
                platforms: {type: array, items: {type: string}}
                args: {type: object, additionalProperties: {type: string}}
              required: [source]
            imageReference: {type: string, readOnly: true, description: The image that was pushed.}
          required: [environment, application, build]

  persistentVolumes:
    description: Storage that outlives the containers that mount it.
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            sizeInGib: {type: integer, minimum: 1}
            allowedAccessModes: &accessMode {type: string, enum: [ReadWriteOnce, ReadOnlyMany, ReadWriteMany]}
          required: [environment, sizeInGib]

  routes:
    description: Rules that route external requests to containers.
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            kind: {type: string, enum: [HTTP, TCP, TLS, UDP]}
            hostnames: {type: array, items: {type: string}}
            rules:
              type: array
              example:
                - matches: [{httpPath: /}]
                  destinationContainer:
                    resourceId: /planes/radius/local/resourceGroups/default/providers/Radius.Compute/containers/web
                    containerName: main
                    containerPort: 80
              items:
                type: object
                properties:
                  matches:
                    type: array
                    items:
                      type: object
                      properties:
                        httpMethod: {type: string, enum: [GET, HEAD, POST, PUT, DELETE, CONNECT, OPTIONS, TRACE, PATCH]}
                        httpPath: {type: string}
                        httpHeaders: &pairs
                          type: array
                          items:
                            type: object
                            properties: {name: {type: string}, value: {type: string}}
                            required: [name, value]
                        httpQueryParams: *pairs
                  destinationContainer:
                    type: object
                    properties: {resourceId: {type: string}, containerName: {type: string}, containerPort: {type: integer}}
                    required: [resourceId, containerName, containerPort]
                required: [matches, destinationContainer]
            listener:
              type: object
              readOnly: true
              properties:
                hostname: {type: string}
                port: {type: integer}
                protocol: {type: string, enum: [HTTP, HTTPS, TLS, TCP, UDP]}
          required: [environment, application, rules]

  containers:
    description: Containers that run together, rendered by a recipe.
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            containers:
              type: object
              description: Containers by name.
              example: {main: {image: 'nginx:stable', ports: {http: {containerPort: 80}}}}
              additionalProperties:
                type: object
                properties:
                  image: {type: string, minLength: 1}
                  initContainer: {type: boolean}
                  command: {type: array, items: {type: string}}
                  args: {type: array, items: {type: string}}
                  workingDir: {type: string}
                  env:
                    type: object
                    additionalProperties:
                      type: object
                      properties:
                        value: {type: string}
                        valueFrom:
                          type: object
                          properties:
                            secretKeyRef:
                              type: object
                              properties: {secretName: {type: string}, key: {type: string}}
                  ports:
                    type: object
                    additionalProperties:
                      type: object
                      properties:
                        containerPort: {type: integer, minimum: 1, maximum: 65535}
                        protocol: {type: string, enum: [TCP, UDP]}
                      required: [containerPort]
                  resources:
                    type: object
                    properties:
                      requests: {$ref: '#/$defs/amounts'}
                      limits: {$ref: '#/$defs/amounts'}
                  volumeMounts:
                    type: array
                    items:
                      type: object
                      properties: {volumeName: {type: string}, mountPath: {type: string}}
                      required: [volumeName, mountPath]
                  livenessProbe: {$ref: '#/$defs/probe'}
                  readinessProbe: {$ref: '#/$defs/probe'}
                required: [image]
            volumes:
              type: object
              additionalProperties:
                type: object
                properties:
                  persistentVolume:
                    type: object
                    properties: {resourceId: {type: string}, accessMode: *accessMode}
                  emptyDir: {type: object, properties: {medium: {type: string, enum: [disk, memory]}}}
                  secretName: {type: string}
            replicas: {type: integer, minimum: 0}
            restartPolicy: {type: string, enum: [Always, OnFailure, Never]}
            autoScaling:
              type: object
              properties:
                maxReplicas: {type: integer, minimum: 1}
                metrics:
                  type: array
                  items:
                    type: object
                    properties:
                      kind: {type: string, enum: [cpu, memory, custom]}
                      customMetric: {type: string}
                      target:
                        type: object
                        properties: {averageUtilization: {type: integer}, averageValue: {type: integer}, value: {type: integer}}
                    required: [kind, target]
              required: [metrics]
            extensions:
              type: object
              properties:
                daprSidecar:
                  type: object
                  properties: {appId: {type: string}, appPort: {type: integer}, config: {type: string}}
            connections:
              type: object
              description: Connections to other resources, keyed by name.
              additionalProperties:
                type: object
                properties:
                  source: {type: string, description: ID of the connected resource.}
                  disableDefaultEnvVars: {type: boolean, description: Do not set environment variables for this connection.}
                  iam:
                    type: object
                    description: The cloud roles that the container gets on the source, in place of those that its recipe states.
                    properties:
                      kind: {type: string, enum: [azure, recipe, none]}
                      roles: {type: array, items: {type: string}}
                    required: [kind]
                required: [source]
            hosts:
              type: object
              readOnly: true
              additionalProperties: {type: string}
              description: Host names of the containers that accept requests.
            platformOptions:
              type: object
              description: Platform-specific options for the recipe.
              additionalProperties: {type: any}
          required: [environment, application, containers]
          $defs:
            amounts: {type: object, properties: {cpu: {type: string}, memoryInMib: {type: integer}}}
            probe:
              type: object
              properties:
                exec: {type: object, properties: {command: {type: array, items: {type: string}}}, required: [command]}
                httpGet:
                  type: object
                  properties:
                    path: {type: string}
                    port: {type: integer}
                    scheme: {type: string, enum: [http, https]}
                    httpHeaders:
                      type: array
                      items: {type: object, properties: {name: {type: string}, value: {type: string}}, required: [value]}
                  required: [path, port]
                tcpSocket: {type: object, properties: {port: {type: integer}}, required: [port]}
                initialDelaySeconds: {type: integer}
                periodSeconds: {type: integer}
                timeoutSeconds: {type: integer}
                successThreshold: {type: integer}
                failureThreshold: {type: integer}
                terminationGracePeriodSeconds: {type: integer}
