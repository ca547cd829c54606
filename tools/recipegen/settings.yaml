# The part of the ARM template that checks the parameter settings, and passes it to the start script as words of the form NAME=VALUE.
# settings.tf is its equivalent in Terraform.
functions:
  - namespace: setting
    members:
      unit:
        parameters: [&text {name: text, type: string}]
        output: {type: string, value: "[join(split(parameters('text'), split('0 1 2 3 4 5 6 7 8 9', ' ')), '')]"}
      digits:
        parameters: [*text]
        output:
          type: string
          value: "[take(parameters('text'), sub(length(parameters('text')), length(setting.unit(parameters('text')))))]"
      # number returns the value of digits with one of the units, or else 0. Long texts would overflow.
      number:
        parameters: [*text, {name: units, type: object}]
        output:
          type: int
          value: >-
            [if(and(endsWith(parameters('text'), setting.unit(parameters('text'))),
            lessOrEquals(length(setting.digits(parameters('text'))), if(empty(setting.unit(parameters('text'))), 13, 9))),
            mul(int(concat('0', setting.digits(parameters('text')))),
            coalesce(tryGet(parameters('units'), setting.unit(parameters('text'))), 0)), 0)]
      within:
        parameters: [{name: number, type: int}, &rule {name: rule, type: object}, {name: scale, type: int}, {name: suffix, type: string}]
        output:
          type: string
          value: >-
            [if(or(less(parameters('number'), mul(parameters('rule').min, parameters('scale'))),
            greater(parameters('number'), mul(parameters('rule').max, parameters('scale')))),
            '', concat(string(parameters('number')), parameters('suffix')))]
      # value returns the text that the server gets, which is empty if the rule does not allow it.
      value:
        parameters: [*text, *rule]
        output:
          type: string
          value: >-
            [if(equals(parameters('rule').kind, 'choice'), if(contains(parameters('rule').of, parameters('text')), parameters('text'), ''),
            if(equals(parameters('rule').kind, 'count'),
            setting.within(setting.number(parameters('text'), createObject('', 1)), parameters('rule'), 1, ''),
            setting.within(setting.number(parameters('text'), variables('sizeUnits')), parameters('rule'),
            1048576, variables('byteUnit'))))]
      expected:
        parameters: [*rule]
        output:
          type: string
          value: >-
            [if(equals(parameters('rule').kind, 'choice'), concat('one of ', join(parameters('rule').of, ', ')),
            format(if(equals(parameters('rule').kind, 'count'), 'a whole number from {0} to {1}', 'a whole size from {0}MB to {1}MB'),
            parameters('rule').min, parameters('rule').max))]
      # variable returns the entries with a name among the variables of the existing StatefulSet.
      variable:
        parameters: [&server {name: server, type: object, nullable: true}, {name: name, type: string}]
        output:
          type: array
          value: >-
            [filter(coalesce(tryGet(parameters('server'), 'spec', 'template', 'spec', 'containers', 0, 'env'), createArray()),
            lambda('e', equals(lambdaVariables('e').name, parameters('name'))))]
      # check returns the words, or refuses to restart a server without a volume, unless its first settings have never let it start.
      check:
        parameters: [*server, {name: record, type: object, nullable: true}]
        output:
          type: string
          value: >-
            [if(or(empty(parameters('server')), not(empty(tryGet(parameters('server'), 'spec', 'volumeClaimTemplates'))),
            equals(setting.variable(parameters('server'), 'ROLLOUT_SETTINGS'), variables('rolloutEnv')),
            and(not(empty(setting.variable(parameters('server'), 'ROLLOUT_SETTINGS'))), empty(parameters('record')),
            equals(coalesce(tryGet(parameters('server'), 'status', 'readyReplicas'), 0), 0))),
            variables('settingWords'), fail(variables('restartProblem')))]
variables:
  # A server with the parameter sets these. A rule has the kind choice, count or size, and the bounds of a size are mebibytes.
  wantedSettings: {}
  settingRules: {}
  byteUnit: "" # what follows a number of bytes, if the server has another default unit

  sizeUnits:
    {"": "[if(empty(variables('byteUnit')), 1, 0)]", k: 1024, kb: 1024, ki: 1024, m: 1048576, mb: 1048576, mi: 1048576,
     g: 1073741824, gb: 1073741824, gi: 1073741824}
  settingNames: "[map(items(variables('settingRules')), lambda('r', lambdaVariables('r').key))]"
  checkedSettings: >-
    [map(items(variables('wantedSettings')), lambda('s', createObject('name', lambdaVariables('s').key, 'value',
    if(contains(variables('settingNames'), lambdaVariables('s').key),
    setting.value(toLower(trim(string(lambdaVariables('s').value))), variables('settingRules')[lambdaVariables('s').key]), ''))))]
  settingProblems: >-
    [map(filter(variables('checkedSettings'), lambda('s', empty(lambdaVariables('s').value))), lambda('s',
    if(contains(variables('settingNames'), lambdaVariables('s').name),
    format('The setting {0} must be {1}.', lambdaVariables('s').name,
    setting.expected(variables('settingRules')[lambdaVariables('s').name])),
    format('This recipe has no setting {0}: use one of {1}.', lambdaVariables('s').name, join(variables('settingNames'), ', ')))))]
  settingWords: >-
    [join(map(variables('checkedSettings'), lambda('s', concat(lambdaVariables('s').name, '=', lambdaVariables('s').value))), ' ')]
  restartProblem: >-
    Changed settings restart the server, which has no volume and would lose its data: take the change back, or create a new resource
    with these settings.
  # ROLLOUT_SETTINGS only makes Kubernetes replace the pods. The script reads the ConfigMap, so that a corrected value also reaches
  # a primary that keeps crashing, which Kubernetes would replace only after its replicas are ready.
  settingsEnv:
    - {name: SETTINGS, valueFrom: {configMapKeyRef: {name: "[concat(variables('name'), '-peers')]", key: settings, optional: true}}}
  rolloutEnv: >-
    [if(empty(variables('wantedSettings')), createArray(),
    createArray(createObject('name', 'ROLLOUT_SETTINGS', 'value', variables('settingWords'))))]
resources:
  peers: {properties: {data: {settings: "[setting.check(reference('earlierServer'), reference('earlierRecord'))]"}}}
