# The part of the ARM template that all servers share. servers/NAME.yaml is merged into it, and server.tf is its
# equivalent in Terraform.
$schema: https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#
languageVersion: "2.0"
contentVersion: 2.0.0.0
parameters:
  context: {type: object, metadata: {description: "The recipe context, supplied by Radial."}}
  image: {type: string, defaultValue: "", metadata: {description: "Container image of the server. If empty, the official one is used."}}
  replicas: {type: int, defaultValue: 1, minValue: 1, maxValue: 7, metadata: {description: Number of servers.}}
  resources:
    type: object
    defaultValue: {}
    metadata: {description: "Requests and limits of the server's container. If empty, the resource's size decides."}
  storage:
    type: string
    defaultValue: 8Gi
    metadata: {description: "Size of each server's persistent volume. If empty, the data is lost with the pod."}
  storageClass:
    type: string
    defaultValue: ""
    metadata: {description: "Storage class of the volumes. If empty, the cluster's default is used."}
  serviceName:
    type: string
    defaultValue: ""
    metadata: {description: "Name of one more Service, for clients that need a host that is known in advance. If empty, there is none."}
  openShift:
    type: bool
    defaultValue: false
    metadata: {description: Whether the cluster assigns the user and group ids of the pods.}
  generated:
    type: securestring
    defaultValue: "[concat(newGuid(), newGuid())]"
    metadata: {description: Generated password of a new server. Leave it unset.}
  generatedKey:
    type: securestring
    defaultValue: "[replace(newGuid(), '-', '')]"
    metadata: {description: Generated key with which replicas authenticate. Leave it unset.}
imports:
  kubernetes:
    provider: Kubernetes
    version: 1.0.0
    config: {namespace: "[parameters('context').runtime.kubernetes.namespace]", kubeConfig: ""}
variables:
  # Each server sets product, port, officialImage, memory (the request for each size) and settings (environment variables),
  # and may replace the following.
  user: 999
  shell: bash
  fixedPrimary: false # whether only the first pod accepts writes
  sharedMemory: false # whether it needs more than the 64 MB that a container has in /dev/shm
  sizesCache: false # whether its start script reads MEMORY_REQUEST
  startedCommand: test -e /tmp/started
  suppliedPassword: ""
  suppliedSecrets: {} # environment variables from the user's Secrets
  serverProblems: [] # reasons to refuse the run; empty strings are ignored

  properties: "[coalesce(tryGet(parameters('context').resource, 'properties'), createObject())]"
  replicated: "[greater(parameters('replicas'), 1)]"
  # A quantity of Kubernetes is a number with a unit or an exponent. The cluster's own refusal of another text names no field.
  storageWords: "[split(trim(parameters('storage')), split('0 1 2 3 4 5 6 7 8 9 . +', ' '))]"
  storageUnits: ["", Ki, Mi, Gi, Ti, Pi, Ei, "n", u, m, k, M, G, T, P, E, e, E-, e-]
  storageProblems:
    - >-
      [if(or(empty(parameters('storage')), and(greater(length(variables('storageWords')), 1), empty(first(variables('storageWords'))),
      contains(variables('storageUnits'), join(variables('storageWords'), '')))),
      '', 'The parameter storage is not a size: set it to one such as 8Gi or 500Mi.')]
    - >-
      [if(and(empty(parameters('storage')), or(variables('replicated'), not(empty(parameters('storageClass'))))),
      'Several replicas and storageClass need a persistent volume: set storage to a size such as 8Gi.', '')]
  problem: "[trim(join(concat(variables('serverProblems'), variables('storageProblems'), variables('settingProblems')), ' '))]"
  name: >-
    [if(empty(variables('problem')),
    format('{0}-{1}', variables('product'), uniqueString(toLower(parameters('context').resource.id))),
    fail(variables('problem')))]
  suffix: "[format('.{0}.svc', parameters('context').runtime.kubernetes.namespace)]"
  host: "[concat(variables('name'), variables('suffix'))]"
  hasReadService: "[and(variables('fixedPrimary'), variables('replicated'))]"
  # Containers read the secrets of Radius.* types from the Secret that properties.secrets.name names.
  hasConnection: "[and(startsWith(parameters('context').resource.type, 'Radius.'), empty(variables('suppliedSecrets')))]"
  connection: {secrets: {name: "[concat(variables('name'), '-connection')]"}}
  selector: {app.kubernetes.io/instance: "[variables('name')]"}
  primarySelector: "[if(variables('fixedPrimary'), createObject('apps.kubernetes.io/pod-index', '0'), createObject())]"
  labels:
    app.kubernetes.io/name: "[variables('product')]"
    app.kubernetes.io/instance: "[variables('name')]"
    app.kubernetes.io/managed-by: radial
  ports: [{name: "[variables('product')]", port: "[variables('port')]", targetPort: "[variables('port')]"}]
  sharedSettings:
    NAME: "[variables('name')]"
    HOST: "[variables('host')]"
    DOMAIN: "[concat(variables('name'), '-pods', variables('suffix'))]"
    HOME: /tmp
  ownSecrets:
    PASSWORD: {name: "[variables('name')]", key: password}
    INTERNAL_KEY: {name: "[variables('name')]", key: internalKey}
  # Doubling $ keeps Kubernetes from expanding $(NAME) in the user's text.
  env: >-
    [concat(
    map(items(union(variables('sharedSettings'), variables('settings'))),
    lambda('e', createObject('name', lambdaVariables('e').key, 'value', replace(lambdaVariables('e').value, '$', '$$')))),
    map(items(union(variables('ownSecrets'), variables('suppliedSecrets'))),
    lambda('e', createObject('name', lambdaVariables('e').key, 'valueFrom', createObject('secretKeyRef', lambdaVariables('e').value)))))]
  # Kubernetes supplies the pod's own request in mebibytes, which is 0 if it has none.
  memoryEnv: [{name: MEMORY_REQUEST, valueFrom: {resourceFieldRef: {resource: requests.memory, divisor: 1Mi}}}]
  startEnv: >-
    [concat(variables('peersEnv'), if(empty(variables('settingRules')), createArray(), variables('settingsEnv')),
    if(variables('sizesCache'), variables('memoryEnv'), createArray()))]
  size: "[string(coalesce(tryGet(variables('properties'), 'size'), 'S'))]"
  defaultResources:
    requests: {cpu: 50m, memory: "[coalesce(tryGet(variables('memory'), variables('size')), variables('memory').S)]"}
  portProbe: {tcpSocket: {port: "[variables('port')]"}, periodSeconds: 2}
  scriptProbe: {exec: {command: [bash, -c, "[variables('scripts').ready]"]}, periodSeconds: 3, timeoutSeconds: 15}
  podIds: {runAsUser: "[variables('user')]", runAsGroup: "[variables('user')]", fsGroup: "[variables('user')]"}
  podLimits: {runAsNonRoot: true, fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}
  podSecurity: "[union(variables('podLimits'), if(parameters('openShift'), createObject(), variables('podIds')))]"
  containerSecurity: {allowPrivilegeEscalation: false, runAsNonRoot: true, capabilities: {drop: [ALL]}}
  claimSpec: >-
    [union(createObject('accessModes', createArray('ReadWriteOnce')),
    if(empty(parameters('storageClass')), createObject(), createObject('storageClassName', parameters('storageClass'))))]
  dataSize: {resources: {requests: {storage: "[parameters('storage')]"}}}
  dataClaims:
    - metadata: {name: data, namespace: "[parameters('context').runtime.kubernetes.namespace]"}
      spec: "[union(variables('claimSpec'), variables('dataSize'))]"
  ephemeralVolumes: [{name: data, emptyDir: {}}]
  memoryVolumes: [{name: shm, emptyDir: {medium: Memory}}]
  dataMounts: [{name: data, mountPath: /data}]
  memoryMounts: [{name: shm, mountPath: /dev/shm}]
resources:
  secret:
    import: kubernetes
    type: core/Secret@v1
    dependsOn: [peers]
    properties:
      metadata:
        name: "[variables('name')]"
        labels: "[variables('labels')]"
        annotations: {radapp.io/keep: "[if(empty(variables('suppliedPassword')), 'password,internalKey', 'internalKey')]"}
      stringData:
        password: "[if(empty(variables('suppliedPassword')), parameters('generated'), variables('suppliedPassword'))]"
        internalKey: "[parameters('generatedKey')]"
  connection:
    condition: "[variables('hasConnection')]"
    import: kubernetes
    type: core/Secret@v1
    dependsOn: [server] # Clients must not get the values of a change that is refused.
    properties:
      metadata: {name: "[variables('connection').secrets.name]", labels: "[variables('labels')]"}
  service:
    import: kubernetes
    type: core/Service@v1
    dependsOn: [peers]
    properties:
      metadata: {name: "[variables('name')]", labels: "[variables('labels')]"}
      spec:
        selector: "[union(variables('selector'), variables('primarySelector'))]"
        ports: "[variables('ports')]"
  namedService:
    condition: "[not(empty(parameters('serviceName')))]"
    import: kubernetes
    type: core/Service@v1
    dependsOn: [peers]
    properties:
      metadata: {name: "[parameters('serviceName')]", labels: "[variables('labels')]"}
      spec:
        # It selects the same pods as the first Service, by more labels. AKS Automatic refuses two Services with equal selectors.
        selector: "[union(variables('labels'), variables('primarySelector'))]"
        ports: "[variables('ports')]"
  readService:
    condition: "[variables('hasReadService')]"
    import: kubernetes
    type: core/Service@v1
    dependsOn: [peers]
    properties:
      metadata: {name: "[concat(variables('name'), '-read')]", labels: "[variables('labels')]"}
      spec: {selector: "[variables('selector')]", ports: "[variables('ports')]"}
  podsService:
    import: kubernetes
    type: core/Service@v1
    dependsOn: [peers]
    properties:
      metadata: {name: "[concat(variables('name'), '-pods')]", labels: "[variables('labels')]"}
      spec:
        clusterIP: None
        publishNotReadyAddresses: true
        # The second label selects the same pods. AKS Automatic refuses two Services with equal selectors.
        selector: {app.kubernetes.io/instance: "[variables('name')]", app.kubernetes.io/name: "[variables('product')]"}
        ports: "[variables('ports')]"
  server:
    import: kubernetes
    type: apps/StatefulSet@v1
    dependsOn: [secret]
    properties:
      metadata: {name: "[variables('name')]", labels: "[variables('labels')]"}
      spec:
        replicas: "[parameters('replicas')]"
        serviceName: "[concat(variables('name'), '-pods')]"
        podManagementPolicy: Parallel # After a full stop, members of a cluster wait for each other.
        selector: {matchLabels: "[variables('selector')]"}
        persistentVolumeClaimRetentionPolicy:
          whenDeleted: Delete
          whenScaled: "[if(variables('fixedPrimary'), 'Delete', 'Retain')]"
        volumeClaimTemplates: "[if(empty(parameters('storage')), createArray(), variables('dataClaims'))]"
        template:
          metadata:
            labels: "[variables('labels')]"
            # radapp.io/password-version holds a keyed hash of a supplied or edited password, so that a new one restarts the servers,
            # which then apply it. The secret key prevents guessing from the hash.
            #radial:annotation on pod templates of the bundled servers; by the recipe
            annotations: >-
              [if(not(empty(variables('suppliedPassword'))),
              createObject('radapp.io/password-version', password.hash(reference('secret').data)), if(variables('hasPeers'),
              password.version(reference('secret').data, tryGet(reference('earlierRecord'), 'metadata', 'annotations')), createObject()))]
          spec:
            automountServiceAccountToken: false
            enableServiceLinks: false
            securityContext: "[variables('podSecurity')]"
            topologySpreadConstraints:
              - maxSkew: 1
                topologyKey: kubernetes.io/hostname
                whenUnsatisfiable: ScheduleAnyway
                labelSelector: {matchLabels: "[variables('selector')]"}
            containers:
              - name: "[variables('product')]"
                image: "[if(variables('hasPeers'), reference('peers').data.image, variables('image'))]"
                command: >-
                  [coalesce(tryGet(kept.container(reference('earlierServer')), 'command'),
                  createArray(variables('shell'), '-c', variables('scripts').start))]
                workingDir: /data
                env: >-
                  [if(variables('hasPeers'), concat(kept.env(reference('earlierServer'), reference('earlierRecord')),
                  kept.only(reference('earlierServer'), 'env', variables('startEnv')), variables('rolloutEnv')), variables('env'))]
                ports: [{name: "[variables('product')]", containerPort: "[variables('port')]"}]
                resources: "[if(empty(parameters('resources')), variables('defaultResources'), parameters('resources'))]"
                startupProbe: # Copying the data to a new replica may take up to a day.
                  exec: {command: [sh, -c, "[variables('startedCommand')]"]}
                  periodSeconds: 1
                  failureThreshold: 86400
                readinessProbe: "[kept.probe(kept.container(reference('earlierServer')))]"
                securityContext: "[variables('containerSecurity')]"
                volumeMounts: >-
                  [concat(variables('dataMounts'), if(variables('sharedMemory'),
                  kept.only(reference('earlierServer'), 'volumeMounts', variables('memoryMounts')), createArray()))]
            volumes: >-
              [concat(if(empty(parameters('storage')), variables('ephemeralVolumes'), createArray()), if(variables('sharedMemory'),
              kept.only(reference('earlierServer'), 'volumeMounts', variables('memoryVolumes')), createArray()))]
outputs:
  result:
    type: secureObject
    value:
      values: >-
        [union(createObject('host', variables('host'), 'port', variables('port')), variables('values'),
        if(variables('hasConnection'), variables('connection'), createObject()),
        if(variables('hasReadService'), createObject('readHost', concat(variables('name'), '-read', variables('suffix'))), createObject()))]
