# The part of the ARM template that declares how radial resource rotate-password changes the password of a server. A module has no
# equivalent, because its state decides the password.
functions:
  - namespace: password
    members:
      # The secret key prevents guessing from the hash.
      hash:
        parameters: [{name: data, type: object}]
        output:
          type: string
          value: >-
            [concat('v-', take(replace(guid(parameters('data').internalKey, base64ToString(parameters('data').password)), '-', ''), 13))]
      # version returns the annotations of the pods. They change with a password that no rotation has given to the running servers,
      # which then restart and apply it. recorded has the annotations of the record of the last run. After a rotation that was undone,
      # that has the hash of nextPassword.
      version:
        parameters: [{name: data, type: object}, {name: recorded, type: object, nullable: true}]
        output:
          type: object
          value: >-
            [if(or(contains(parameters('data'), 'previousPassword'), contains(createArray('', password.hash(parameters('data')),
            password.hash(union(parameters('data'), createObject('password', coalesce(tryGet(parameters('data'), 'nextPassword'), ''))))),
            coalesce(tryGet(parameters('recorded'), 'radapp.io/password-hash'), ''))),
            if(empty(tryGet(parameters('recorded'), 'radapp.io/password-version')), createObject(),
            createObject('radapp.io/password-version', parameters('recorded')['radapp.io/password-version'])),
            createObject('radapp.io/password-version', password.hash(parameters('data'))))]
variables:
  # A server with a rotate.sh may replace the following.
  twoPasswords: false # whether it accepts the old password beside the new one
  rotationRestarts: "" # selects the pods that must restart before the old password ends
  # Any other says how its password is changed.
  manualRotation: ""

  rotationRefusal: >-
    [if(not(empty(variables('manualRotation'))), variables('manualRotation'),
    if(not(empty(variables('suppliedSecrets'))), 'its password comes from a Secret of yours: change that, and restart the servers',
    if(empty(variables('suppliedPassword')), '',
    'its password is a property of the resource: change that, or the Secret in parametersFrom that supplies it')))]
  rotationSettings: [NAME, HOST, DOMAIN, HOME, USERNAME, DATABASE, INTERNAL_KEY]
  rotationEnv:
    - {name: REPLICAS, value: "[string(parameters('replicas'))]"}
    - {name: OVERLAP, value: "[if(variables('twoPasswords'), 'true', '')]"}
  rotation:
    key: password
    overlap: "[variables('twoPasswords')]"
    restart: "[variables('rotationRestarts')]"
    pod:
      securityContext: "[variables('podSecurity')]"
      containers:
        - name: rotate
          image: "[variables('image')]"
          command: [bash, -c, "[variables('scripts').rotate]"]
          workingDir: /tmp
          env: >-
            [concat(variables('rotationEnv'),
            filter(variables('env'), lambda('e', contains(variables('rotationSettings'), lambdaVariables('e').name))))]
          resources: {requests: {cpu: 50m, memory: 64Mi}}
          securityContext: "[variables('containerSecurity')]"
resources:
  secret:
    properties:
      metadata:
        annotations:
          radapp.io/rotation: >-
            [string(if(empty(variables('rotationRefusal')), variables('rotation'),
            createObject('unsupported', variables('rotationRefusal'))))]
  record:
    properties:
      metadata:
        # radapp.io/password-hash holds a keyed hash of the password that the servers have.
        #radial:annotation on a ConfigMap of the bundled servers; by the recipe
        annotations: >-
          [union(createObject('radapp.io/password-hash', password.hash(reference('secret').data)),
          password.version(reference('secret').data, tryGet(reference('earlierRecord'), 'metadata', 'annotations')))]
