# Generated from operator/api by `make generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: fleetupgrades.sluice.dev
spec:
  group: sluice.dev
  names:
    kind: FleetUpgrade
    listKind: FleetUpgradeList
    plural: fleetupgrades
    singular: fleetupgrade
    shortNames:
      - fup
  scope: Cluster
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: "FleetUpgrade upgrades the AppDeployments, or the OrderBooks and SequenceCounters, that have spec.upgrade:
            Fleet in waves with a health gate. An application gets the version in its own spec. A FleetUpgrade is
            cluster-scoped, and changes no spec."
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: sluice.dev/v1alpha1.
            kind:
              type: string
              description: FleetUpgrade.
            metadata:
              type: object
            spec:
              type: object
              description: The version to roll out, the resources to upgrade, and the pace.
              required:
                - version
              properties:
                version:
                  type: string
                  description: Version to upgrade to. An application must have it in its spec. For order books and counters, the
                    operator’s image catalog must list it for each kind in kinds.
                  minLength: 1
                  maxLength: 63
                  x-kubernetes-validations:
                    - rule: self.matches('^[A-Za-z0-9][A-Za-z0-9._-]*$')
                      message: must be a version such as "1.0.0" or "1.1.0-rc.1"
                    - rule: self == oldSelf
                      message: "may not change: create another FleetUpgrade"
                      reason: FieldValueForbidden
                applications:
                  type: array
                  description: The applications to release, in the order in which each namespace gets them. Requires kinds
                    [AppDeployment].
                  minItems: 1
                  maxItems: 20
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    description: An application that each namespace may have.
                    required:
                      - name
                    properties:
                      name:
                        type: string
                        description: Name of the AppDeployment.
                        minLength: 1
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                            message: must be lower-case letters, digits and "-", starting and ending with a letter or digit
                      version:
                        type: string
                        description: Version of this application. If unset, spec.version.
                        minLength: 1
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches('^[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$')
                            message: must be letters, digits, ".", "_" and "-", starting and ending with a letter or digit, such as "1.4.2"
                  x-kubernetes-validations:
                    - rule: self.all(a, self.exists_one(b, a.name == b.name))
                      message: must name each application once
                image:
                  type: string
                  description: Selects the applications whose spec.image is in the repository of this image, and admits those that specify
                    this image. Requires kinds [AppDeployment].
                  minLength: 1
                  maxLength: 512
                  x-kubernetes-validations:
                    - rule: self.matches('^[A-Za-z0-9][A-Za-z0-9._:/@-]*$')
                      message: must be an image reference without spaces, such as "registry.example/app:1.4.2"
                allowDowngrade:
                  type: boolean
                  description: Whether applications that run a later semantic version are moved to this one, as after a revert in Git.
                kinds:
                  type: array
                  description: Kinds of resources to upgrade. AppDeployment cannot be combined with the others.
                  minItems: 1
                  maxItems: 3
                  x-kubernetes-list-type: set
                  default:
                    - OrderBook
                    - SequenceCounter
                  items:
                    type: string
                    description: A kind of resource.
                    enum:
                      - OrderBook
                      - SequenceCounter
                      - AppDeployment
                namespaces:
                  type: array
                  description: Namespaces of the resources to upgrade. If unset, all namespaces.
                  minItems: 1
                  maxItems: 1000
                  x-kubernetes-list-type: atomic
                  items:
                    type: string
                    description: Name of a namespace.
                    minLength: 1
                    maxLength: 63
                    x-kubernetes-validations:
                      - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                        message: must be lower-case letters, digits and "-", starting and ending with a letter or digit
                selector:
                  type: object
                  description: Label selector for resources. An empty selector ({}) matches all resources.
                  properties:
                    matchLabels:
                      type: object
                      description: Labels that an object must have, with these exact values.
                      maxProperties: 16
                      additionalProperties:
                        type: string
                        maxLength: 4096
                    matchExpressions:
                      type: array
                      description: Label selector requirements, all of which must be met.
                      minItems: 0
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        description: A label selector requirement.
                        required:
                          - key
                          - operator
                        properties:
                          key:
                            type: string
                            description: Label key that the requirement applies to.
                            minLength: 1
                            maxLength: 317
                          operator:
                            type: string
                            description: Relationship between the label key and the values.
                            enum:
                              - In
                              - NotIn
                              - Exists
                              - DoesNotExist
                          values:
                            type: array
                            description: Label values for the In and NotIn operators.
                            minItems: 0
                            maxItems: 32
                            x-kubernetes-list-type: atomic
                            items:
                              type: string
                              description: A label value.
                              minLength: 0
                              maxLength: 63
                exclude:
                  type: array
                  description: Resources that are neither upgraded nor checked for health, although they are selected.
                  minItems: 0
                  maxItems: 1000
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    description: A namespace, or the resources with one name in it.
                    required:
                      - namespace
                    properties:
                      namespace:
                        type: string
                        description: Name of the namespace.
                        minLength: 1
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                            message: must be lower-case letters, digits and "-", starting and ending with a letter or digit
                      name:
                        type: string
                        description: Name of the resource. If unset, the whole namespace is excluded.
                        minLength: 1
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                            message: must be lower-case letters, digits and "-", starting and ending with a letter or digit
                waves:
                  type: array
                  description: Cumulative share of the resources that is upgraded at the end of each wave.
                  minItems: 1
                  maxItems: 10
                  x-kubernetes-list-type: atomic
                  default:
                    - 1
                    - 10
                    - 50
                    - 100
                  items:
                    type: integer
                    description: Percentage of the eligible resources of each kind, 1 to 100. It is rounded up to whole resources. The
                      applications of one namespace count as one resource, here and in the status.
                    minimum: 1
                    maximum: 100
                    format: int32
                  x-kubernetes-validations:
                    - rule: self.isSorted() && 100 in self
                      message: must be in ascending order and end with 100
                soakSeconds:
                  type: integer
                  description: "How long the upgraded resources must stay healthy after each wave, 0 to 604800 seconds. Default: 600."
                  minimum: 0
                  maximum: 604800
                  format: int32
                  default: 600
                maxConcurrent:
                  type: integer
                  description: "Maximum number of resources that are upgraded at the same time, 1 to 100. Default: 5."
                  minimum: 1
                  maximum: 100
                  format: int32
                  default: 5
                progressDeadlineSeconds:
                  type: integer
                  description: "How long a resource may be unhealthy, during or after its upgrade, before the FleetUpgrade halts, 30 to
                    86400 seconds. Default: 600."
                  minimum: 30
                  maximum: 86400
                  format: int32
                  default: 600
                maintenance:
                  type: object
                  description: Restricts the start of upgrades to these windows, in addition to the windows of each resource.
                  required:
                    - windows
                  properties:
                    windows:
                      type: array
                      description: Maintenance windows during which automatic upgrades may start. At most 14.
                      minItems: 1
                      maxItems: 14
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        description: A recurring maintenance window.
                        required:
                          - startTime
                        properties:
                          days:
                            type: array
                            description: Days of the week on which the maintenance window starts. If empty, it starts every day.
                            minItems: 0
                            maxItems: 7
                            x-kubernetes-list-type: atomic
                            default: []
                            items:
                              type: string
                              description: Day of the week.
                              enum:
                                - Mon
                                - Tue
                                - Wed
                                - Thu
                                - Fri
                                - Sat
                                - Sun
                          startTime:
                            type: string
                            description: Start time of the maintenance window as hh:mm, in the time zone given by timeZone.
                            minLength: 1
                            maxLength: 5
                            x-kubernetes-validations:
                              - rule: self.matches('^([01][0-9]|2[0-3]):[0-5][0-9]$')
                                message: must be a time of day from "00:00" to "23:59"
                          durationSeconds:
                            type: integer
                            description: "Duration of the maintenance window, 300 to 86400 seconds. Default: 7200."
                            minimum: 300
                            maximum: 86400
                            format: int32
                            default: 7200
                          timeZone:
                            type: string
                            description: 'IANA time zone of the maintenance window, for example "Europe/Amsterdam". Default: UTC.'
                            minLength: 1
                            maxLength: 64
                            default: UTC
                includeUnready:
                  type: boolean
                  description: "Whether to upgrade resources that are already unhealthy. Use it to replace a version that made them fail.
                    Default: false."
                  default: false
                allowUncheckedErrors:
                  type: boolean
                  description: Whether a wave passes without a check of its 5xx responses in Prometheus. Use it for resources that are
                    idle or export no metrics.
                paused:
                  type: boolean
                  description: "Stops starting upgrades. Upgrades in progress continue. Default: false."
                  default: false
              x-kubernetes-validations:
                - rule: "has(self.applications) || has(self.image) ? self.kinds == ['AppDeployment'] : !('AppDeployment' in self.kinds)"
                  message: "kinds: [AppDeployment] and either applications or image require each other: upgrade the other kinds with
                    another FleetUpgrade"
                - rule: "has(self.applications) ? has(oldSelf.applications) && self.applications == oldSelf.applications :
                    !has(oldSelf.applications)"
                  message: "applications may not change: create another FleetUpgrade"
                  reason: FieldValueForbidden
                - rule: "has(self.image) ? has(oldSelf.image) && self.image == oldSelf.image : !has(oldSelf.image)"
                  message: "image may not change: create another FleetUpgrade"
                  reason: FieldValueForbidden
                - rule: "!('AppDeployment' in self.kinds) || self.version.matches('[A-Za-z0-9]$')"
                  message: the version of an application must end with a letter or digit
                - rule: "!has(self.allowDowngrade) || 'AppDeployment' in self.kinds"
                  message: "allowDowngrade requires kinds: [AppDeployment]: order books and counters are never downgraded"
            status:
              type: object
              description: Most recently observed progress of the FleetUpgrade.
              properties:
                observedGeneration:
                  type: integer
                  description: The metadata.generation that this status is based on.
                  minimum: 0
                  maximum: 9007199254740991
                  format: int64
                conditions:
                  type: array
                  description: Latest observations of the state of the resource. The Ready condition summarizes them.
                  minItems: 0
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  items:
                    type: object
                    description: One aspect of the current state of the resource.
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                    properties:
                      type:
                        type: string
                        description: Type of the condition, in CamelCase.
                        minLength: 1
                        maxLength: 316
                        x-kubernetes-validations:
                          - rule: self.matches('^[A-Z][A-Za-z0-9]*$')
                            message: must be CamelCase
                      status:
                        type: string
                        description: "Status of the condition: True, False or Unknown."
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      reason:
                        type: string
                        description: Machine-readable reason for the status of the condition, in CamelCase.
                        minLength: 1
                        maxLength: 1024
                      message:
                        type: string
                        description: Human-readable explanation of the status of the condition.
                        minLength: 0
                        maxLength: 32768
                      lastTransitionTime:
                        type: string
                        description: Time at which the condition last changed from one status to another.
                        format: date-time
                      observedGeneration:
                        type: integer
                        description: The metadata.generation that the condition is based on.
                        minimum: 0
                        maximum: 9007199254740991
                        format: int64
                wave:
                  type: integer
                  description: Number of the current wave, starting at 1.
                  minimum: 1
                  maximum: 10
                  format: int32
                total:
                  type: integer
                  description: Number of selected resources that are not skipped.
                  minimum: 0
                  maximum: 10000000
                  format: int32
                upgraded:
                  type: integer
                  description: Number of resources that have been upgraded, or already ran the version.
                  minimum: 0
                  maximum: 10000000
                  format: int32
                skipped:
                  type: integer
                  description: Number of selected resources that are skipped.
                  minimum: 0
                  maximum: 10000000
                  format: int32
                skippedByReason:
                  type: array
                  description: The skipped resources, grouped by reason.
                  minItems: 0
                  maxItems: 12
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - reason
                  items:
                    type: object
                    description: The resources that are skipped for one reason.
                    required:
                      - reason
                      - count
                      - resources
                    properties:
                      reason:
                        type: string
                        description: Why the resources are skipped.
                        enum:
                          - Excluded
                          - Pinned
                          - AutomaticUpgrades
                          - Hibernated
                          - ScaledToZero
                          - OtherVersion
                          - NewerVersion
                          - OtherChannel
                          - WindowNeverOpens
                          - NotReady
                          - Paused
                          - StandbyBehind
                      count:
                        type: integer
                        description: Number of resources.
                        minimum: 1
                        maximum: 10000000
                        format: int32
                      resources:
                        type: array
                        description: The first 20 of the resources.
                        minItems: 0
                        maxItems: 20
                        x-kubernetes-list-type: atomic
                        items:
                          type: string
                          description: A resource, as kind, namespace and name.
                          minLength: 1
                          maxLength: 340
                active:
                  type: array
                  description: The resources that are being upgraded.
                  minItems: 0
                  maxItems: 100
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    description: A resource that may change to the version now.
                    required:
                      - kind
                      - namespace
                      - name
                      - uid
                      - startTime
                    properties:
                      kind:
                        type: string
                        description: Kind of the resource.
                        enum:
                          - OrderBook
                          - SequenceCounter
                          - AppDeployment
                      namespace:
                        type: string
                        description: Namespace of the resource.
                        minLength: 1
                        maxLength: 63
                      name:
                        type: string
                        description: Name of the resource.
                        minLength: 1
                        maxLength: 253
                      uid:
                        type: string
                        description: UID of the resource.
                        minLength: 1
                        maxLength: 64
                      startTime:
                        type: string
                        description: Time at which its upgrade was started.
                        format: date-time
                failure:
                  type: object
                  description: The failure that halted the upgrade. Change the sluice.dev/resume annotation to continue.
                  required:
                    - kind
                    - namespace
                    - name
                    - message
                    - time
                  properties:
                    kind:
                      type: string
                      description: Kind of the resource.
                      enum:
                        - OrderBook
                        - SequenceCounter
                        - AppDeployment
                    namespace:
                      type: string
                      description: Namespace of the resource.
                      minLength: 1
                      maxLength: 63
                    name:
                      type: string
                      description: Name of the resource.
                      minLength: 1
                      maxLength: 253
                    message:
                      type: string
                      description: The condition that the resource reported, or its errors.
                      minLength: 1
                      maxLength: 1024
                    time:
                      type: string
                      description: Time at which the upgrade halted.
                      format: date-time
                observedResume:
                  type: string
                  description: Last handled value of the sluice.dev/resume annotation.
                  minLength: 0
                  maxLength: 1024
                startTime:
                  type: string
                  description: Time at which the first wave started.
                  format: date-time
                soakStartTime:
                  type: string
                  description: Time at which the current wave was fully upgraded.
                  format: date-time
                errorsIncreasedTime:
                  type: string
                  description: Time since which the new version has had more errors. A minute later, the upgrade halts.
                  format: date-time
                secondsPerResource:
                  type: integer
                  description: Moving average of the time that the upgrade of one resource takes.
                  minimum: 0
                  maximum: 10000000
                  format: int32
                estimatedCompletionTime:
                  type: string
                  description: Earliest expected completion. Unset until one resource has been upgraded, and while paused or halted.
                  format: date-time
                completionTime:
                  type: string
                  description: Time at which the upgrade completed. From then on, it admits only applications that had no replicas.
                  format: date-time
              default:
                observedGeneration: 0
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Version
          type: string
          jsonPath: .spec.version
          description: Version to upgrade to.
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          description: Reason of the Ready condition.
        - name: Wave
          type: integer
          jsonPath: .status.wave
          description: Number of the current wave.
        - name: Upgraded
          type: integer
          jsonPath: .status.upgraded
          description: Number of upgraded resources.
        - name: Total
          type: integer
          jsonPath: .status.total
          description: Number of resources to upgrade.
        - name: Skipped
          type: integer
          jsonPath: .status.skipped
          description: Number of skipped resources.
        - name: ETA
          type: string
          jsonPath: .status.estimatedCompletionTime
          description: Earliest expected completion.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since the resource was created.
