# Made by `cargo xtask generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: statefulsetrollouts.bedrock.operator.slack.com
spec:
  group: bedrock.operator.slack.com
  names:
    categories:
    - sluice
    kind: StatefulsetRollout
    plural: statefulsetrollouts
    shortNames:
    - ssr
    singular: statefulsetrollout
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Phase of the rollout
      jsonPath: .status.phase
      name: Phase
      type: string
    - description: Requested percentage
      jsonPath: .spec.percent
      name: Percent
      type: integer
    - description: Updated Pods/target/replicas
      jsonPath: .status.progress
      name: Updated
      type: string
    - description: Pods that are ready
      jsonPath: .status.readyReplicas
      name: Ready
      type: integer
    - description: Whether the rollout is paused
      jsonPath: .status.paused
      name: Paused
      type: boolean
    - description: Why it is in this phase
      jsonPath: .status.reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1
    schema:
      openAPIV3Schema:
        description: Rolls a StatefulSet out by percent, paced by its PodDisruptionBudget
        properties:
          spec:
            description: The desired StatefulSet, and how far and how fast to roll it out.
            properties:
              bapi:
                description: Where success or failure is reported.
                properties:
                  bapiUrl:
                    description: Base URL of the Bedrock API.
                    maxLength: 2048
                    type: string
                    x-kubernetes-validations:
                    - message: bapiUrl must begin with http:// or https://
                      rule: self == '' || self.startsWith('http://') || self.startsWith('https://')
                  stageId:
                    description: The stage that the release platform waits for.
                    maxLength: 256
                    type: string
                type: object
                x-kubernetes-validations:
                - message: bapi needs both bapiUrl and stageId, or neither
                  rule: >-
                    (has(self.bapiUrl) && self.bapiUrl != '') == (has(self.stageId) && self.stageId
                    != '')
              channel:
                description: Slack channel for notifications.
                maxLength: 128
                type: string
              minPodEvictionIntervalSeconds:
                default: 0
                description: Minimum number of seconds between two Pod evictions.
                format: int32
                minimum: 0
                type: integer
              notifyLevel:
                default: info
                description: Verbosity of the Slack notifications.
                enum:
                - info
                - debug
                - none
                type: string
              onFailure:
                description: |-
                  What happens after the progress deadline: Hold (the default) leaves the Pods as they are, and
                  RollBack restores the stable revision.
                enum:
                - Hold
                - RollBack
                type: string
              pauseRequested:
                default: false
                description: True pauses an ongoing rollout.
                type: boolean
              percent:
                default: 100
                description: Percentage of Pods that should run the new revision, 0 to 100.
                format: int32
                maximum: 100
                minimum: 0
                type: integer
              progressDeadlineSeconds:
                default: 600
                description: >-
                  Seconds without progress, while waiting on Pods, after which the rollout has
                  failed.
                format: int32
                minimum: 1
                type: integer
              rolloutIdentity:
                description: A new value starts the rollout again, also after a failure.
                maxLength: 256
                type: string
              serviceDiscovery:
                description: Consul services in which a Pod must be healthy to count as ready.
                properties:
                  dc:
                    description: Consul datacenter.
                    maxLength: 128
                    type: string
                  serviceNames:
                    description: Consul service names; all that exist must list a Pod as passing.
                    items:
                      maxLength: 256
                      minLength: 1
                      type: string
                    maxItems: 32
                    type: array
                    x-kubernetes-list-type: set
                type: object
                x-kubernetes-validations:
                - message: >-
                    serviceDiscovery.dc without serviceNames looks up nothing; list the services or
                    leave serviceDiscovery out
                  rule: "!has(self.dc) || self.dc == '' || (has(self.serviceNames) && size(self.serviceNames) > 0)"
              statefulset:
                description: The desired StatefulSet.
                properties:
                  apiVersion:
                    description: apps/v1.
                    enum:
                    - apps/v1
                    type: string
                  kind:
                    description: StatefulSet.
                    enum:
                    - StatefulSet
                    type: string
                  metadata:
                    description: Name and namespace default to the resource's own.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: Annotations.
                        type: object
                      creationTimestamp:
                        description: Written as null by Go clients; ignored.
                        format: date-time
                        nullable: true
                        type: string
                      labels:
                        additionalProperties:
                          maxLength: 63
                          type: string
                        description: Labels.
                        type: object
                      name:
                        description: Name.
                        maxLength: 253
                        type: string
                      namespace:
                        description: Namespace.
                        maxLength: 63
                        type: string
                    type: object
                  spec:
                    description: Spec of the StatefulSet.
                    properties:
                      minReadySeconds:
                        description: Seconds that a Pod must be ready to be available.
                        format: int32
                        minimum: 0
                        type: integer
                      ordinals:
                        description: Numbering of the Pods.
                        properties:
                          start:
                            description: First ordinal.
                            format: int32
                            minimum: 0
                            type: integer
                        type: object
                      persistentVolumeClaimRetentionPolicy:
                        description: Whether the claims are kept or deleted.
                        properties:
                          whenDeleted:
                            description: When the set is deleted.
                            enum:
                            - Retain
                            - Delete
                            type: string
                          whenScaled:
                            description: When the set is scaled down.
                            enum:
                            - Retain
                            - Delete
                            type: string
                        type: object
                      podManagementPolicy:
                        description: OrderedReady goes Pod by Pod; Parallel all at once.
                        enum:
                        - OrderedReady
                        - Parallel
                        type: string
                      replicas:
                        description: Number of Pods; absent leaves it to an autoscaler.
                        format: int32
                        maximum: 100000
                        minimum: 0
                        type: integer
                      revisionHistoryLimit:
                        description: Old revisions that are kept.
                        format: int32
                        minimum: 0
                        type: integer
                      selector:
                        description: Selects the Pods; must match the template's labels.
                        properties:
                          matchExpressions:
                            description: Requirements, all of which must hold.
                            items:
                              description: A requirement.
                              properties:
                                key:
                                  description: Label.
                                  maxLength: 317
                                  type: string
                                operator:
                                  description: How the label is compared.
                                  enum:
                                  - In
                                  - NotIn
                                  - Exists
                                  - DoesNotExist
                                  type: string
                                values:
                                  description: Values for In and NotIn.
                                  items:
                                    type: string
                                  type: array
                              required:
                              - key
                              - operator
                              type: object
                            maxItems: 64
                            type: array
                          matchLabels:
                            additionalProperties:
                              maxLength: 63
                              type: string
                            description: Labels with their values.
                            maxProperties: 64
                            type: object
                        type: object
                      serviceName:
                        description: Headless Service that names the Pods.
                        maxLength: 253
                        type: string
                      template:
                        description: The Pods that are created.
                        properties:
                          metadata:
                            description: Labels and annotations of the Pods.
                            properties:
                              annotations:
                                additionalProperties:
                                  type: string
                                description: Annotations.
                                type: object
                              creationTimestamp:
                                description: Written as null by Go clients; ignored.
                                format: date-time
                                nullable: true
                                type: string
                              labels:
                                additionalProperties:
                                  maxLength: 63
                                  type: string
                                description: Labels.
                                type: object
                              name:
                                description: Name.
                                maxLength: 253
                                type: string
                              namespace:
                                description: Namespace.
                                maxLength: 63
                                type: string
                            type: object
                          spec:
                            description: Spec of the Pods; fields that this schema does not know are kept.
                            properties:
                              containers:
                                description: The containers, as a list, at least one.
                                items:
                                  description: A container; fields that this schema does not know are kept.
                                  properties:
                                    image:
                                      description: Image to run.
                                      type: string
                                    name:
                                      description: Name of the container.
                                      minLength: 1
                                      type: string
                                  required:
                                  - name
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                minItems: 1
                                type: array
                                x-kubernetes-list-map-keys:
                                - name
                                x-kubernetes-list-type: map
                              initContainers:
                                description: Containers that run before the others, as a list.
                                items:
                                  description: A container; fields that this schema does not know are kept.
                                  properties:
                                    image:
                                      description: Image to run.
                                      type: string
                                    name:
                                      description: Name of the container.
                                      minLength: 1
                                      type: string
                                  required:
                                  - name
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                type: array
                                x-kubernetes-list-map-keys:
                                - name
                                x-kubernetes-list-type: map
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                        type: object
                      updateStrategy:
                        description: "Ignored: Sluice sets the update strategy."
                        properties:
                          rollingUpdate:
                            description: Only with RollingUpdate.
                            properties:
                              maxUnavailable:
                                description: Pods that may be unavailable, as a number or percent.
                                nullable: true
                                x-kubernetes-int-or-string: true
                              partition:
                                description: Ordinals below it are held back.
                                format: int32
                                minimum: 0
                                type: integer
                            type: object
                          type:
                            description: OnDelete or RollingUpdate.
                            enum:
                            - OnDelete
                            - RollingUpdate
                            type: string
                        type: object
                        x-kubernetes-validations:
                        - message: updateStrategy.rollingUpdate is only allowed with type RollingUpdate
                          rule: "!has(self.rollingUpdate) || !has(self.type) || self.type == 'RollingUpdate'"
                      volumeClaimTemplates:
                        description: Claims that each Pod gets.
                        items:
                          description: A claim.
                          properties:
                            apiVersion:
                              description: v1.
                              maxLength: 64
                              type: string
                            kind:
                              description: PersistentVolumeClaim.
                              maxLength: 64
                              type: string
                            metadata:
                              description: Name, labels and annotations of the claim.
                              properties:
                                annotations:
                                  additionalProperties:
                                    type: string
                                  description: Annotations.
                                  type: object
                                creationTimestamp:
                                  description: Written as null by Go clients; ignored.
                                  format: date-time
                                  nullable: true
                                  type: string
                                labels:
                                  additionalProperties:
                                    maxLength: 63
                                    type: string
                                  description: Labels.
                                  type: object
                                name:
                                  description: Name.
                                  maxLength: 253
                                  type: string
                                namespace:
                                  description: Namespace.
                                  maxLength: 63
                                  type: string
                              type: object
                            spec:
                              description: Spec of the claim.
                              properties:
                                accessModes:
                                  description: Ways to mount the volume.
                                  items:
                                    type: string
                                  type: array
                                dataSource:
                                  description: Source of the data.
                                  properties:
                                    apiGroup:
                                      description: API group of the source.
                                      maxLength: 253
                                      type: string
                                    kind:
                                      description: Kind of the source.
                                      maxLength: 253
                                      type: string
                                    name:
                                      description: Name of the source.
                                      maxLength: 253
                                      type: string
                                  required:
                                  - kind
                                  - name
                                  type: object
                                dataSourceRef:
                                  description: Source of the data, in any namespace.
                                  properties:
                                    apiGroup:
                                      description: API group of the source.
                                      maxLength: 253
                                      type: string
                                    kind:
                                      description: Kind of the source.
                                      maxLength: 253
                                      type: string
                                    name:
                                      description: Name of the source.
                                      maxLength: 253
                                      type: string
                                    namespace:
                                      description: Namespace of the source.
                                      maxLength: 253
                                      type: string
                                  required:
                                  - kind
                                  - name
                                  type: object
                                resources:
                                  description: Size of the volume.
                                  properties:
                                    limits:
                                      additionalProperties:
                                        x-kubernetes-int-or-string: true
                                      description: Maximum resources.
                                      type: object
                                    requests:
                                      additionalProperties:
                                        x-kubernetes-int-or-string: true
                                      description: Minimum resources.
                                      type: object
                                  type: object
                                selector:
                                  description: Selects volumes.
                                  properties:
                                    matchExpressions:
                                      description: Requirements, all of which must hold.
                                      items:
                                        description: A requirement.
                                        properties:
                                          key:
                                            description: Label.
                                            maxLength: 317
                                            type: string
                                          operator:
                                            description: How the label is compared.
                                            enum:
                                            - In
                                            - NotIn
                                            - Exists
                                            - DoesNotExist
                                            type: string
                                          values:
                                            description: Values for In and NotIn.
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      maxItems: 64
                                      type: array
                                    matchLabels:
                                      additionalProperties:
                                        maxLength: 63
                                        type: string
                                      description: Labels with their values.
                                      maxProperties: 64
                                      type: object
                                  type: object
                                storageClassName:
                                  description: Class of the storage.
                                  maxLength: 253
                                  type: string
                                volumeAttributesClassName:
                                  description: Class of the volume's attributes.
                                  maxLength: 253
                                  type: string
                                volumeMode:
                                  description: Filesystem or Block.
                                  enum:
                                  - Filesystem
                                  - Block
                                  type: string
                                volumeName:
                                  description: A volume by name.
                                  maxLength: 253
                                  type: string
                              type: object
                            status:
                              description: Written empty by Go clients; ignored.
                              nullable: true
                              type: object
                          type: object
                        maxItems: 64
                        type: array
                    required:
                    - selector
                    - template
                    type: object
                    x-kubernetes-validations:
                    - message: "selector.matchLabels must match template.metadata.labels: each label of the selector must be in the template with the same value"
                      rule: "!has(self.selector.matchLabels) || (has(self.template.metadata) && has(self.template.metadata.labels) && self.selector.matchLabels.all(k, k in self.template.metadata.labels && self.template.metadata.labels[k] == self.selector.matchLabels[k]))"
                    - message: "selector must name at least one label: an empty selector would match every Pod"
                      rule: >-
                        (has(self.selector.matchLabels) && size(self.selector.matchLabels) > 0) ||
                        (has(self.selector.matchExpressions) && size(self.selector.matchExpressions) > 0)
                  status:
                    description: Written empty by Go clients; ignored.
                    properties:
                      availableReplicas:
                        description: Ignored.
                        format: int32
                        minimum: 0
                        type: integer
                      replicas:
                        description: Ignored.
                        format: int32
                        minimum: 0
                        type: integer
                    type: object
                required:
                - spec
                type: object
              unhealthyPods:
                default: Report
                description: What to do with an unready Pod whose eviction the budget refuses.
                enum:
                - Report
                - Replace
                type: string
              versionLeak:
                default: Report
                description: What to do about Pods that come back at a revision that no step released.
                enum:
                - Ignore
                - Report
                - Pause
                - Prevent
                type: string
            required:
            - statefulset
            type: object
          status:
            default:
              observedGeneration: 0
            description: The observed state of the rollout.
            nullable: true
            properties:
              Pods:
                description: >-
                  The Pods of the StatefulSet. In a large set, entries of settled Pods are
                  abbreviated.
                items:
                  description: One Pod of the set.
                  properties:
                    leaked:
                      description: Came back at the update revision though no step released it.
                      type: boolean
                    name:
                      description: Name of the Pod.
                      type: string
                    node:
                      description: The Node that the Pod runs on.
                      type: string
                    ready:
                      description: Ready in Kubernetes.
                      type: boolean
                    revision:
                      description: Revision of the Pod.
                      type: string
                    serviceDiscoveryReady:
                      description: Whether the Pod is healthy in service discovery. Unset if that is not checked.
                      nullable: true
                      type: boolean
                    since:
                      description: When the Pod entered this state.
                      format: date-time
                      nullable: true
                      type: string
                    state:
                      description: State of the Pod in the rollout.
                      type: string
                    uid:
                      description: UID of the Pod.
                      type: string
                    version:
                      description: Label app.kubernetes.io/version, else image tag.
                      type: string
                  type: object
                type: array
              availableReplicas:
                description: Pods of any revision that are available by the set's minReadySeconds.
                format: int64
                type: integer
              awaitedAtReplicas:
                description: >-
                  The size of the set while updated Pods were last awaited; absent once they came
                  up.
                format: int64
                type: integer
              buildMetadata:
                description: Branch, commit, origin and version of the build being rolled out.
                properties:
                  branch:
                    description: Git branch.
                    type: string
                  commit:
                    description: Git commit.
                    type: string
                  origin:
                    description: Git origin.
                    type: string
                  version:
                    description: Version of the application.
                    type: string
                type: object
              callbacks:
                description: The callbacks that are still to be sent, and the newest one.
                items:
                  description: One result and its delivery.
                  properties:
                    bapiUrl:
                      description: The receiver.
                      type: string
                    error:
                      description: Why the last attempt failed.
                      type: string
                    report:
                      description: The status when the rollout ended.
                      properties:
                        percent:
                          description: The requested percentage.
                          format: int64
                          type: integer
                        phase:
                          description: RolloutDone or RolloutFailed.
                          enum:
                          - RolloutPending
                          - RolloutInProgress
                          - RolloutPaused
                          - RolloutDone
                          - RolloutFailed
                          - null
                          nullable: true
                          type: string
                        reason:
                          description: The explanation of the phase.
                          type: string
                        replicas:
                          description: Desired number of Pods.
                          format: int64
                          type: integer
                        rolloutIdentity:
                          description: The rollout's identity.
                          type: string
                        updateRevision:
                          description: The revision that was rolled out.
                          type: string
                        updatedReplicas:
                          description: Pods that ran the update revision.
                          format: int64
                          type: integer
                      type: object
                    stageId:
                      description: The stage that the result belongs to.
                      type: string
                    state:
                      description: Pending, Delivered or Abandoned.
                      enum:
                      - Pending
                      - Delivered
                      - Abandoned
                      type: string
                    time:
                      description: When the callback was queued.
                      format: date-time
                      nullable: true
                      type: string
                  type: object
                type: array
              check:
                description: The verdict on the current or last step, if it has checks.
                nullable: true
                properties:
                  answeredSince:
                    description: The first of the looks that were answered without a break.
                    format: date-time
                    nullable: true
                    type: string
                  at:
                    description: The time of the latest look; null before the first.
                    format: date-time
                    nullable: true
                    type: string
                  awaitsApproval:
                    description: True if a person has yet to decide what follows the step.
                    type: boolean
                  baseline:
                    description: What stands in for the stable Pods.
                    properties:
                      compared:
                        description: The checks that need no stand-in any more.
                        items:
                          type: string
                        type: array
                      pods:
                        description: Stable Pods from the release's start, whose history is used.
                        items:
                          type: string
                        type: array
                    type: object
                  checks:
                    description: Each check, in the RolloutCheck's order.
                    items:
                      properties:
                        limit:
                          description: The value beyond which the updated Pods are bad, if it is known.
                          format: double
                          nullable: true
                          type: number
                        looks:
                          description: Its last ten looks in this release, oldest first.
                          items:
                            description: One check at one look.
                            properties:
                              at:
                                description: The look's time.
                                format: date-time
                                type: string
                              limit:
                                description: The limit.
                                type: number
                              stable:
                                description: The stable Pods' value.
                                type: number
                              updated:
                                description: The updated Pods' value.
                                type: number
                              verdict:
                                description: The check's verdict.
                                type: string
                            type: object
                          type: array
                        message:
                          description: The same for people.
                          type: string
                        name:
                          description: The check's name.
                          type: string
                        reason:
                          description: Why, as a code.
                          type: string
                        stable:
                          description: The stable Pods' value, if it is known.
                          format: double
                          nullable: true
                          type: number
                        updated:
                          description: The updated Pods' value, if it is known.
                          format: double
                          nullable: true
                          type: number
                        verdict:
                          description: Failed, Inconclusive, Watching, Passed or Skipped.
                          type: string
                      required:
                      - looks
                      - message
                      - name
                      - reason
                      - verdict
                      type: object
                    type: array
                  durationSeconds:
                    description: The RolloutCheck's duration, as of the latest look.
                    type: integer
                  earliestPassAt:
                    description: The first look that can pass.
                    format: date-time
                    nullable: true
                    type: string
                  endedAt:
                    description: When the release was over, including its rollback.
                    format: date-time
                    nullable: true
                    type: string
                  inDoubt:
                    description: True if Jobs may have run unrecorded, as after a restore.
                    type: boolean
                  inconclusiveLooks:
                    description: How many looks in a row were inconclusive or missed.
                    type: integer
                  inheritedSkip:
                    description: >-
                      A value of sluice.dev/skip-check that was meant for an earlier release, until
                      it is removed.
                    type: string
                  name:
                    description: The RolloutCheck.
                    type: string
                  podRevision:
                    description: The label value that identifies its Pods.
                    type: string
                  reachedAt:
                    description: When the step's Pods were ready; null until then.
                    format: date-time
                    nullable: true
                    type: string
                  readyPods:
                    description: Up to 50 updated Pods that have been ready.
                    items:
                      properties:
                        at:
                          description: When it first was.
                          format: date-time
                          type: string
                        name:
                          description: Its name.
                          type: string
                      type: object
                    type: array
                  rejected:
                    description: When Pods of rejected versions ran. No history has these times.
                    items:
                      properties:
                        from:
                          description: Absent if it is not known.
                          format: date-time
                          nullable: true
                          type: string
                        until:
                          description: Absent while some still run.
                          format: date-time
                          nullable: true
                          type: string
                      type: object
                    type: array
                  replacements:
                    description: How often this step has lost the Pods that it had watched longest.
                    type: integer
                  retriedAt:
                    description: When a failure of this revision was last cleared.
                    format: date-time
                    nullable: true
                    type: string
                  revision:
                    description: The revision that is released.
                    type: string
                  runs:
                    description: The Jobs, hooks and approvals that count.
                    items:
                      properties:
                        job:
                          description: Only for a Job.
                          properties:
                            name:
                              description: Set once it exists.
                              type: string
                            state:
                              description: Announced, Created, Started, Finished, Released or Cancelled.
                              type: string
                            uid:
                              description: No other Job is started.
                              type: string
                          type: object
                        message:
                          description: The same for people.
                          type: string
                        name:
                          description: The check's name.
                          type: string
                        obsolete:
                          description: Kept only until its Job ends.
                          type: boolean
                        reason:
                          description: Why, as a code.
                          type: string
                        since:
                          description: When it began.
                          format: date-time
                          type: string
                        step:
                          description: Its step.
                          type: integer
                        verdict:
                          description: Failed, Inconclusive, Watching, Passed or Skipped.
                          type: string
                        waiver:
                          description: Set if a person has waived it.
                          properties:
                            note:
                              description: Why, in the user's words.
                              type: string
                          type: object
                        when:
                          description: Its place in the release.
                          type: string
                      type: object
                    type: array
                  since:
                    description: "When this attempt began: with the step, a retry, or the end of a pause."
                    format: date-time
                    type: string
                  specHash:
                    description: Identifies the RolloutCheck's spec, as of the latest look.
                    type: string
                  stableRevision:
                    description: The revision that it is compared with.
                    type: string
                  stall:
                    description: What a Rollout's progress deadline had counted when the checks stopped the Pods.
                    properties:
                      progress:
                        description: A count of Pods that rises with progress.
                        type: integer
                      seconds:
                        description: How long it was.
                        type: integer
                    type: object
                  startedAt:
                    description: Until when only the stable version ran.
                    format: date-time
                    type: string
                  state:
                    description: Looking, Paused, Decided (the verdict is final) or Closed (the release is over).
                    type: string
                  step:
                    description: The step's index from 1, or its percent.
                    type: integer
                  takenAt:
                    description: When the latest look was judged.
                    format: date-time
                    nullable: true
                    type: string
                  traffic:
                    description: The step's routing, if the Rollout has trafficRoutings.
                    properties:
                      divergedAt:
                        description: Since when requests have flowed otherwise.
                        format: date-time
                        nullable: true
                        type: string
                      percent:
                        description: "For Weighted: the updated Pods' share."
                        type: integer
                      routing:
                        description: Even, Weighted or Matched.
                        type: string
                      since:
                        description: Since when the step has had its Pods and this routing.
                        format: date-time
                        nullable: true
                        type: string
                    type: object
                  verdict:
                    description: Failed, Inconclusive, Watching, Passed or Skipped.
                    type: string
                  waiver:
                    description: Set if somebody overrode the step's checks.
                    properties:
                      note:
                        description: Why, in the user's words.
                        type: string
                    type: object
                  when:
                    description: BeforeRelease, BeforeTraffic or AfterRelease, while at that place.
                    type: string
                type: object
              conditions:
                description: >-
                  Progressing, Available, Blocked, Leaked, NotGated, NotCalledBack, Reconciling,
                  Stalled.
                items:
                  description: A status condition.
                  properties:
                    lastTransitionTime:
                      description: When the status last changed.
                      format: date-time
                      nullable: true
                      type: string
                    message:
                      description: A human-readable message.
                      type: string
                    observedGeneration:
                      description: The generation that this condition describes.
                      format: int64
                      type: integer
                    reason:
                      description: A machine-readable reason.
                      type: string
                    status:
                      description: True, False or Unknown.
                      type: string
                    type:
                      description: The type of the condition.
                      type: string
                  required:
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              consulServices:
                description: The named Consul services that exist; absent when none does.
                items:
                  type: string
                nullable: true
                type: array
              deleted:
                description: True when the StatefulSet under management was deleted.
                type: boolean
              details:
                description: What the messages of this status say, for programs.
                properties:
                  annotations:
                    description: The annotations for pace and order that hold the rollout.
                    items:
                      type: string
                    type: array
                  heldBy:
                    description: "Where to lift the hold: Budget, Annotation, Workload or AdmissionPolicy."
                    type: string
                  member:
                    description: The member of the group that is waited for.
                    type: string
                  messagesHash:
                    description: >-
                      A hash of those messages. An older operator changes them and leaves the details
                      behind.
                    type: string
                  pod:
                    description: The Pod that is waited for.
                    type: string
                  podFault:
                    description: "Why it cannot start: ImageUnavailable, Misconfigured, Crashing, Unschedulable or NotCreated."
                    type: string
                  step:
                    description: "Of a Rollout: the step that its BatchRelease works on."
                    format: int64
                    type: integer
                  stepMessage:
                    description: Why it does not, and any surplus.
                    type: string
                  stepReady:
                    description: Whether that step has its Pods.
                    type: boolean
                  strandedPods:
                    description: The first few of them.
                    items:
                      type: string
                    type: array
                  strandedReplicas:
                    description: How many Pods are down because of Nodes.
                    format: int64
                    type: integer
                type: object
              domain:
                description: The domain that is being updated, under the annotation sluice.dev/update-by.
                nullable: true
                type: string
              domainRecord:
                description: What the operator remembers for that annotation.
                properties:
                  label:
                    description: The label whose values are the domains.
                    type: string
                  last:
                    description: The domain in which a ready Pod was last evicted. A rollback starts there.
                    type: string
                  pods:
                    description: >-
                      Where Pods were last ready. A large set lists only the last domain and the Pods
                      that are down.
                    items:
                      description: The Pods of one domain.
                      properties:
                        domain:
                          description: The value of the label.
                          type: string
                        ordinals:
                          description: Their ordinals, separated by commas.
                          type: string
                      required:
                      - domain
                      - ordinals
                      type: object
                    type: array
                  revision:
                    description: The revision that this Pod was evicted for.
                    type: string
                type: object
              evicting:
                description: UIDs of Pods that are about to be evicted, or were evicted and still exist.
                items:
                  type: string
                type: array
              group:
                description: Whose turn it is, under the annotation sluice.dev/group.
                nullable: true
                properties:
                  name:
                    description: The group.
                    type: string
                  startedRevision:
                    description: "Of a StatefulsetRollout: the last revision for which it disrupted a Pod."
                    type: string
                  turn:
                    description: The rollout whose turn it is. Absent while no member has a release.
                    type: string
                type: object
              history:
                description: The revisions that finished rolling out; `sluice undo` chooses among them.
                properties:
                  attempted:
                    description: The last new revision that was released, whether it finished or not.
                    type: string
                  finished:
                    description: >-
                      Revisions that reached all Pods and were not rolled back, newest first. The
                      first is the stable one.
                    items:
                      type: string
                    type: array
                type: object
              lastCallbackStageId:
                description: Stage of the last accepted callback.
                type: string
              lastEvictionTime:
                description: When the last eviction was requested.
                format: date-time
                nullable: true
                type: string
              lastProgressTime:
                description: When the rollout last made progress.
                format: date-time
                nullable: true
                type: string
              lastUpdated:
                description: When this status was written.
                format: date-time
                nullable: true
                type: string
              leakedReplicas:
                description: Pods that came back at the update revision without a step that released them.
                format: int64
                type: integer
              notices:
                description: The latest Events, kept so that a restarted operator can write the missing ones.
                items:
                  description: An Event that had not been written yet when this status was.
                  properties:
                    action:
                      description: The Event's action.
                      type: string
                    count:
                      description: Position in the Event's series, from 1.
                      format: int32
                      type: integer
                    event:
                      description: The Event's name, fixed in advance so that a repeat makes no second one.
                      type: string
                    note:
                      description: The Event's note.
                      type: string
                    reason:
                      description: The Event's reason.
                      type: string
                    time:
                      description: When it happened.
                      format: date-time
                      type: string
                    warning:
                      description: Whether the Event's type is Warning.
                      type: boolean
                  type: object
                type: array
              notifications:
                description: The messages to the operator's --notify-url.
                nullable: true
                properties:
                  fromVersion:
                    description: The old version.
                    type: string
                  pending:
                    description: Undelivered, oldest first.
                    items:
                      properties:
                        body:
                          description: The JSON that each try sends.
                          type: string
                        event:
                          description: What has happened.
                          type: string
                        id:
                          description: Its idempotency key.
                          type: string
                      type: object
                    type: array
                  problem:
                    description: Why the oldest is not.
                    type: string
                  release:
                    description: The last message's release.
                    type: string
                  result:
                    description: Its event, if that ended the release.
                    type: string
                  sequence:
                    description: Counts the messages.
                    type: integer
                  situation:
                    description: What that message said.
                    type: string
                  toVersion:
                    description: The new version.
                    type: string
                type: object
              observedGeneration:
                description: The generation that this status describes.
                format: int64
                type: integer
              paused:
                description: True while the rollout is paused.
                type: boolean
              pausedSeconds:
                description: Seconds since the last progress that do not count towards the deadline.
                format: int64
                type: integer
              percentDeployed:
                description: >-
                  The percentage that this status describes; equals spec.percent at the end of a
                  rollout.
                format: int64
                nullable: true
                type: integer
              phase:
                description: The phase of the rollout.
                enum:
                - RolloutPending
                - RolloutInProgress
                - RolloutPaused
                - RolloutDone
                - RolloutFailed
                - null
                nullable: true
                type: string
              progress:
                description: Updated Pods/target/replicas, for `kubectl get`.
                type: string
              progressedReplicas:
                description: The progress, in Pods, at lastProgressTime.
                format: int64
                type: integer
              readyReplicas:
                description: Pods that Kubernetes shows as ready.
                format: int64
                type: integer
              readyReplicasRotor:
                description: Pods that service discovery shows as ready.
                format: int64
                nullable: true
                type: integer
              reason:
                description: A human-readable explanation of the phase.
                type: string
              reconcileAfter:
                description: When the next reconcile is due, if one is.
                format: date-time
                nullable: true
                type: string
              rejected:
                description: >-
                  The revision that onFailure or an abort took back, until a new template or a
                  retry.
                nullable: true
                properties:
                  cause:
                    default: ""
                    description: Why it was rejected.
                    type: string
                  held:
                    default: false
                    description: Whether it has been applied again, and is kept from the Pods.
                    type: boolean
                  image:
                    description: >-
                      Its first image that the stable revision lacks, or else that of its first
                      container.
                    type: string
                  revision:
                    default: ""
                    description: The rejected revision.
                    type: string
                  since:
                    default: "1970-01-01T00:00:00Z"
                    description: When it was rejected.
                    format: date-time
                    type: string
                type: object
              rejectedRecord:
                description: What the operator needs to recognize the rejected template.
                nullable: true
                properties:
                  despitePause:
                    default: false
                    description: Whether the rollback goes on although pauseRequested is true.
                    type: boolean
                  ended:
                    description: A rejection that has ended, until its annotation is removed.
                    nullable: true
                    type: string
                  restored:
                    default: ""
                    description: The fingerprint of the template that the rollback restored.
                    type: string
                  template:
                    default: ""
                    description: The fingerprint of the rejected template.
                    type: string
                type: object
              replicas:
                description: Desired number of Pods.
                format: int64
                type: integer
              rollbackGeneration:
                description: The generation in the annotation sluice.dev/rollback, while that is in force.
                format: int64
                type: integer
              rolloutIdentity:
                description: The rollout identity that this status describes.
                type: string
              selector:
                description: Selector of the Pods, for the scale subresource.
                type: string
              slackMessage:
                description: The Slack message that is edited as the rollout goes on.
                nullable: true
                properties:
                  channel:
                    description: ID of the channel; empty until it is known.
                    type: string
                  deliveries:
                    description: >-
                      What a restarted operator needs to finish earlier messages and, last in the
                      list, this one.
                    items:
                      properties:
                        alerts:
                          description: The states that people were alerted to.
                          items:
                            type: string
                          type: array
                        channel:
                          description: ID of the channel.
                          type: string
                        closingText:
                          description: >-
                            The text to end with if another rollout has begun after a restart. Absent once
                            all is delivered.
                          type: string
                        fromVersion:
                          description: The version being replaced.
                          type: string
                        number:
                          description: Counts the resource's messages.
                          type: integer
                        pages:
                          description: IDs of the pages in its thread.
                          items:
                            type: string
                          type: array
                        requestedChannel:
                          description: The channel as the user wrote it.
                          type: string
                        result:
                          description: The final state, once there is one.
                          type: string
                        rollout:
                          description: Fingerprint of the rollout.
                          type: string
                        startedAt:
                          description: When the rollout was first seen.
                          format: date-time
                          type: string
                        toVersion:
                          description: The version being rolled out.
                          type: string
                        ts:
                          description: Slack's ID of the message; empty while it is about to be posted.
                          type: string
                      type: object
                    type: array
                  pages:
                    description: IDs of the pages in its thread.
                    items:
                      type: string
                    type: array
                  problem:
                    description: The source of the condition SlackFailing.
                    properties:
                      message:
                        description: Slack's error, and the remedy.
                        type: string
                      reason:
                        description: A machine-readable reason.
                        type: string
                      since:
                        description: When sending began to fail.
                        format: date-time
                        type: string
                    type: object
                  ts:
                    description: Slack's ID of the message; empty until it is posted.
                    type: string
                type: object
              stableRevision:
                description: The revision that the set ran before.
                type: string
              statefulsetApplied:
                description: The operator's last write to the StatefulSet.
                nullable: true
                properties:
                  generation:
                    description: Generation of the StatefulSet after the write.
                    format: int64
                    type: integer
                  hash:
                    description: Fingerprint of the document, without the update strategy.
                    type: string
                  uid:
                    description: UID of the StatefulSet.
                    type: string
                type: object
              statefulsetHash:
                description: >-
                  Hash of the desired StatefulSet that this status describes, whether applied or
                  not.
                type: string
              statefulsetName:
                description: The StatefulSet under management; empty when there is none.
                type: string
              statefulsetSpecCurrent:
                description: True when the StatefulSet's spec is the one asked for.
                type: boolean
              stoppedSince:
                description: When the deadline's timer was stopped, if it is stopped now.
                format: date-time
                nullable: true
                type: string
              targetReplicas:
                description: Pods that may run the update revision now.
                format: int64
                type: integer
              updateRevision:
                description: The revision that is rolled out.
                type: string
              updatedReplicas:
                description: Pods that run the update revision.
                format: int64
                type: integer
            type: object
        required:
        - spec
        title: StatefulsetRollout
        type: object
        x-kubernetes-validations:
        - message: "the StatefulSet's name (spec.statefulset.metadata.name, else metadata.name) may have at most 52 characters: with a revision's hash it becomes a label value of at most 63"
          rule: "size(has(self.spec.statefulset.metadata) && has(self.spec.statefulset.metadata.name) && self.spec.statefulset.metadata.name != '' ? self.spec.statefulset.metadata.name : self.metadata.name) <= 52"
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.statefulset.spec.replicas
        statusReplicasPath: .status.readyReplicas
      status: {}
