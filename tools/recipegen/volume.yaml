# The part of the ARM template that protects the data of the servers that have a ready.sh: it refuses an image that cannot
# open the volumes, and tells an empty first pod how many others it must ask. volume.tf is its equivalent in Terraform.
#
# A version is the number MAJOR * 10000 + MINOR * 100 + PATCH. A part that the tag leaves out counts as 99, because such
# a tag names the newest release. The version 0 is unknown.
functions:
  - namespace: text
    members:
      bytes:
        parameters: [{name: text, type: string}]
        output: {type: int, value: "[div(mul(length(replace(base64(parameters('text')), '=', '')), 3), 4)]"}
      # number returns the number with which a text begins, up to three digits of it, or else the fallback.
      number:
        parameters: [{name: text, type: string}, {name: fallback, type: int}]
        output:
          type: int
          value: >-
            [first(concat(map(filter(createArray(3, 2, 1), lambda('n', and(lessOrEquals(lambdaVariables('n'), length(parameters('text'))),
            empty(filter(range(0, lambdaVariables('n')), lambda('i',
            not(contains('0123456789', substring(parameters('text'), lambdaVariables('i'), 1))))))))),
            lambda('n', int(take(parameters('text'), lambdaVariables('n'))))), createArray(parameters('fallback'))))]
  - namespace: image
    members:
      # words splits the tag of an image, or an empty text if it has none, at its hyphens.
      words:
        parameters: [{name: image, type: string}]
        output:
          type: array
          value: "[split(coalesce(tryGet(split(last(split(first(split(parameters('image'), '@')), '/')), ':'), 1), ''), '-')]"
      # distribution returns the one that the tag of an image names, or an empty text.
      distribution:
        parameters: [{name: image, type: string}]
        output:
          type: string
          value: >-
            [first(concat(filter(variables('distributions'), lambda('d',
            contains(concat('-', join(image.words(parameters('image')), '-')), concat('-', lambdaVariables('d'))))), createArray('')))]
      # Images with extensions of PostgreSQL have tags such as 0.8.0-pg17.
      version:
        parameters: [{name: image, type: string}]
        output:
          type: int
          value: >-
            [image.parse(split(concat(first(concat(map(filter(image.words(parameters('image')),
            lambda('w', equals(take(lambdaVariables('w'), 2), 'pg'))), lambda('w', skip(lambdaVariables('w'), 2))),
            image.words(parameters('image')))), '..'), '.'))]
      parse:
        parameters: [{name: parts, type: array}]
        output:
          type: int
          value: >-
            [if(contains(range(variables('firstMajor'), sub(100, variables('firstMajor'))), text.number(parameters('parts')[0], 0)),
            add(mul(text.number(parameters('parts')[0], 0), 10000), add(
            mul(min(99, text.number(parameters('parts')[1], coalesce(tryGet(variables('lastMinor'), parameters('parts')[0]), 99))), 100),
            min(99, text.number(parameters('parts')[2], 99)))), 0)]
  - namespace: volume
    members:
      # writer returns the image that wrote the volumes of the StatefulSet, or an empty text. That is its present image if
      # its rollout is complete, and otherwise the one that was ready last, so that a failed change can be undone. A
      # StatefulSet without the variable REPLICAS predates that record. Without a StatefulSet, only an undeleted record counts.
      writer:
        parameters: [{name: set, type: object}, {name: recorded, type: string}, {name: undeleted, type: bool}]
        output:
          type: string
          value: >-
            [if(empty(tryGet(parameters('set'), 'spec', 'volumeClaimTemplates')),
            if(parameters('undeleted'), parameters('recorded'), ''), if(and(
            equals(tryGet(parameters('set'), 'status', 'currentRevision'), tryGet(parameters('set'), 'status', 'updateRevision')),
            equals(tryGet(parameters('set'), 'status', 'observedGeneration'), tryGet(parameters('set'), 'metadata', 'generation')),
            or(greater(coalesce(tryGet(parameters('set'), 'status', 'readyReplicas'), 0), 0),
            not(contains(map(parameters('set').spec.template.spec.containers[0].env,
            lambda('e', lambdaVariables('e').name)), 'REPLICAS')))),
            parameters('set').spec.template.spec.containers[0].image, parameters('recorded')))]
      opens:
        parameters: [{name: from, type: int}]
        output:
          type: bool
          value: >-
            [or(equals(parameters('from'), 0), equals(variables('version'), 0),
            and(lessOrEquals(variables('oldestOpened'), parameters('from')), lessOrEquals(parameters('from'), variables('newestOpened'))),
            and(equals(div(parameters('from'), 10000), variables('major')),
            contains(createArray(mod(div(parameters('from'), 100), 100), variables('minor')), 99)))]
      # sortsAlike is false if the new image is known to have another C library. A tag without a distribution is not Alpine's.
      sortsAlike:
        parameters: [{name: from, type: string}]
        output:
          type: bool
          value: >-
            [or(equals(parameters('from'), variables('distribution')),
            and(contains(createArray(parameters('from'), variables('distribution')), ''),
            not(contains(createArray(parameters('from'), variables('distribution')), 'alpine'))))]
      # check returns the value, or refuses the run if the new image cannot open the volumes of the image writer.
      check:
        parameters: [{name: writer, type: string}, {name: value, type: string}]
        output:
          type: string
          value: >-
            [if(not(volume.opens(image.version(parameters('writer')))),
            fail(format(variables('versionProblem'), variables('image'), parameters('writer'), variables('versionRule'))),
            if(and(variables('sortsByLibrary'), not(empty(parameters('writer'))),
            not(volume.sortsAlike(image.distribution(parameters('writer'))))),
            fail(format(variables('versionProblem'), variables('image'), parameters('writer'), variables('distributionRule'))),
            if(and(not(empty(variables('alpineProblem'))), equals(variables('distribution'), 'alpine'),
            not(equals(image.distribution(parameters('writer')), 'alpine'))), fail(variables('alpineProblem')), parameters('value'))))]
variables:
  # A server with a ready.sh sets versionRule, which explains the range from oldestOpened to newestOpened, and firstMajor,
  # below which a tag is not one of its versions. lastMinor holds the last minor version of each finished major version.
  versionRule: ""
  firstMajor: 1
  lastMinor: {}
  oldestOpened: 0
  newestOpened: "[add(mul(variables('series'), 100), 99)]"
  pin: "" # what a new server adds to officialImage, whose tag moves from one distribution to the next
  sortsByLibrary: false # whether its indexes depend on the C library
  alpineProblem: "" # why the Alpine variant does not start
  unprivileged: false # whether new data gets an owner who is no superuser

  hasPeers: "[not(empty(variables('scripts').ready))]"
  image: "[if(empty(parameters('image')), concat(variables('officialImage'), variables('pin')), parameters('image'))]"
  distributions: [alpine, buster, bullseye, bookworm, trixie, forky, focal, jammy, noble, ubi8, ubi9, ubi10]
  distribution: "[image.distribution(variables('image'))]"
  distributionRule: another distribution has another C library, whose collations would corrupt the indexes on text
  legacyProblem: The existing StatefulSet is of a legacy template. Register this one under another name, and copy the data.
  version: "[image.version(variables('image'))]"
  series: "[div(variables('version'), 100)]"
  major: "[div(variables('series'), 100)]"
  minor: "[mod(variables('series'), 100)]"
  versionProblem: >-
    The version of {0} cannot open the volumes of the existing StatefulSet, which {1} wrote: {2}.
    Keep the present version, or move the data into a new resource with `radial resource copy`.
  # Unlike values in the pod template, these can change without a restart of the primary.
  peersEnv:
    - {name: REPLICAS, valueFrom: {configMapKeyRef: {name: "[concat(variables('name'), '-peers')]", key: replicas}}}
    - {name: UNPRIVILEGED, valueFrom: {configMapKeyRef: {name: "[concat(variables('name'), '-peers')]", key: unprivileged, optional: true}}}
resources:
  earlierRecord:
    condition: "[variables('hasPeers')]"
    existing: true
    "@options": {nullIfNotFound: []}
    import: kubernetes
    type: core/ConfigMap@v1
    properties: {metadata: {name: "[concat(variables('name'), '-version')]"}}
  # All other objects depend on this one, so that a refused run changes none.
  peers:
    condition: "[variables('hasPeers')]"
    import: kubernetes
    type: core/ConfigMap@v1
    properties:
      metadata: {name: "[concat(variables('name'), '-peers')]", labels: "[variables('labels')]"}
      data:
        unprivileged: "[if(variables('unprivileged'), 'true', 'false')]"
        # A server that began without the pin keeps its image, because nobody knows which distribution that was.
        image: >-
          [if(equals(tryGet(reference('earlierServer'), 'spec', 'podManagementPolicy'), 'OrderedReady'), fail(variables('legacyProblem')),
          if(and(empty(parameters('image')), contains(createArray(tryGet(reference('earlierRecord'), 'data', 'image'),
          tryGet(reference('earlierServer'), 'spec', 'template', 'spec', 'containers', 0, 'image')), variables('officialImage'))),
          variables('officialImage'), variables('image')))]
        replicas: >-
          [volume.check(volume.writer(coalesce(reference('earlierServer'), createObject()),
          coalesce(tryGet(reference('earlierRecord'), 'data', 'image'), ''),
          not(empty(tryGet(reference('earlierRecord'), 'metadata', 'annotations', 'radapp.io/recovered')))), string(parameters('replicas')))]
  record:
    condition: "[variables('hasPeers')]"
    import: kubernetes
    type: core/ConfigMap@v1
    dependsOn: [server]
    properties:
      metadata: {name: "[concat(variables('name'), '-version')]", labels: "[variables('labels')]"}
      data: {image: "[reference('peers').data.image]"}
