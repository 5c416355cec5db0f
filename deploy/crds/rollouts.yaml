# Made by `cargo xtask generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: rollouts.rollouts.kruise.io
spec:
  conversion:
    strategy: Webhook
    webhook:
      clientConfig:
        service:
          name: sluice-webhook
          namespace: sluice-system
          path: /convert
          port: 443
        url: null
      conversionReviewVersions:
      - v1
  group: rollouts.kruise.io
  names:
    kind: Rollout
    plural: rollouts
    singular: rollout
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: The rollout status phase
      jsonPath: .status.phase
      name: STATUS
      type: string
    - description: The rollout canary status step
      jsonPath: .status.currentStepIndex
      name: CANARY_STEP
      type: integer
    - description: The rollout canary status step state
      jsonPath: .status.currentStepState
      name: CANARY_STATE
      type: string
    - description: The rollout canary status message
      jsonPath: .status.message
      name: MESSAGE
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: AGE
      type: date
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: Releases each change of a workload in steps
        properties:
          spec:
            description: The workload to release, and the steps.
            properties:
              changeID:
                description: |-
                  Any text, such as the version being deployed. A new value only raises metadata.generation, which
                  makes Helm and Flux wait for a status that knows of the change they have applied.
                type: string
              disabled:
                default: false
                description: |-
                  If true, changes of the workload are no longer held. During a release, the remaining Pods
                  are updated.
                type: boolean
              onFailure:
                description: |-
                  What happens after the progress deadline: Hold (the default) leaves the Pods as they are, and
                  RollBack restores the stable revision.
                enum:
                - Hold
                - RollBack
                type: string
              progressDeadlineSeconds:
                description: |-
                  Seconds without progress after which a release is stuck. Defaults to the workload's
                  progressDeadlineSeconds, or to 600.
                format: int32
                minimum: 1
                type: integer
              strategy:
                description: The release strategy.
                properties:
                  blueGreen:
                    description: >-
                      Run the new Pods beside all old ones, which go at the end. For Deployments and
                      CloneSets.
                    properties:
                      disableGenerateCanaryService:
                        description: Not supported together with trafficRoutings.
                        type: boolean
                      failureThreshold:
                        description: >-
                          How many updated Pods of a batch may be unready. Defaults to the workload's
                          maxUnavailable.
                        x-kubernetes-int-or-string: true
                      steps:
                        description: The steps, in order. Each gives the total number of updated Pods at its end.
                        items:
                          description: One step.
                          properties:
                            matches:
                              description: >-
                                Requests for the new Pods, by headers, queryParams and path. Needs
                                trafficRoutings.
                              items:
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              maxItems: 16
                              type: array
                            pause:
                              description: The pause at the end of this step.
                              properties:
                                duration:
                                  description: Seconds to wait before the release continues. If unset, it waits for approval.
                                  format: int32
                                  minimum: 0
                                  type: integer
                              type: object
                            replicas:
                              description: Total updated Pods at the end of this step, as a number or a percentage.
                              x-kubernetes-int-or-string: true
                            requestHeaderModifier:
                              description: >-
                                Headers to set, add or remove in the requests for the new Pods. Needs
                                trafficRoutings.
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            traffic:
                              description: Share of the requests for the new Pods, such as 20%. Needs trafficRoutings.
                              type: string
                          type: object
                          x-kubernetes-validations:
                          - message: replicas cannot be empty
                            rule: has(self.replicas)
                        maxItems: 50
                        type: array
                      trafficRoutingRef:
                        description: Name of a TrafficRouting in this namespace, whose routes apply during a release.
                        type: string
                      trafficRoutings:
                        description: "Each entry is a Service, alone or with its routes: gateway, ingress or customNetworkRefs."
                        items:
                          properties:
                            gracePeriodSeconds:
                              default: 3
                              description: Seconds that a change of routes may take.
                              format: int32
                              type: integer
                            service:
                              description: Service of the stable Pods.
                              type: string
                          required:
                          - service
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        type: array
                    type: object
                  canary:
                    description: Release in batches, or through a canary Deployment.
                    properties:
                      disableGenerateCanaryService:
                        description: Not supported together with trafficRoutings.
                        type: boolean
                      enableExtraWorkloadForCanary:
                        description: >-
                          Runs the new Pods in a second Deployment until the last step is over. Ignored
                          for other workload kinds.
                        type: boolean
                      failureThreshold:
                        description: >-
                          How many updated Pods of a batch may be unready. Defaults to the workload's
                          maxUnavailable.
                        x-kubernetes-int-or-string: true
                      patchPodTemplateMetadata:
                        description: Metadata for the Pods of a canary Deployment.
                        properties:
                          annotations:
                            additionalProperties:
                              type: string
                            description: Annotations for the Pods of a canary Deployment.
                            type: object
                          labels:
                            additionalProperties:
                              type: string
                            description: Labels for the Pods of a canary Deployment.
                            type: object
                        type: object
                      steps:
                        description: The steps, in order. Each gives the total number of updated Pods at its end.
                        items:
                          description: One step.
                          properties:
                            matches:
                              description: >-
                                Requests for the new Pods, by headers, queryParams and path. Needs
                                trafficRoutings.
                              items:
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              maxItems: 16
                              type: array
                            pause:
                              description: The pause at the end of this step.
                              properties:
                                duration:
                                  description: Seconds to wait before the release continues. If unset, it waits for approval.
                                  format: int32
                                  minimum: 0
                                  type: integer
                              type: object
                            replicas:
                              description: Total updated Pods at the end of this step, as a number or a percentage.
                              x-kubernetes-int-or-string: true
                            requestHeaderModifier:
                              description: >-
                                Headers to set, add or remove in the requests for the new Pods. Needs
                                trafficRoutings.
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            traffic:
                              description: Share of the requests for the new Pods, such as 20%. Needs trafficRoutings.
                              type: string
                          type: object
                          x-kubernetes-validations:
                          - message: replicas cannot be empty
                            rule: has(self.replicas)
                        maxItems: 50
                        type: array
                      trafficRoutingRef:
                        description: Name of a TrafficRouting in this namespace, whose routes apply during a release.
                        type: string
                      trafficRoutings:
                        description: "Each entry is a Service, alone or with its routes: gateway, ingress or customNetworkRefs."
                        items:
                          properties:
                            gracePeriodSeconds:
                              default: 3
                              description: Seconds that a change of routes may take.
                              format: int32
                              type: integer
                            service:
                              description: Service of the stable Pods.
                              type: string
                          required:
                          - service
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        type: array
                    type: object
                    x-kubernetes-validations:
                    - message: The number of Canary.Steps cannot be empty
                      rule: has(self.steps) && size(self.steps) > 0
                  paused:
                    description: Pauses the release.
                    type: boolean
                type: object
                x-kubernetes-validations:
                - message: Canary and BlueGreen cannot both be empty
                  rule: has(self.canary) || has(self.blueGreen)
                - message: Canary and BlueGreen cannot both be set
                  rule: "!has(self.canary) || !has(self.blueGreen)"
              workloadRef:
                description: The workload that is released.
                properties:
                  apiVersion:
                    description: API group and version of the workload, such as apps/v1.
                    type: string
                  kind:
                    description: Kind of the workload, such as Deployment.
                    type: string
                  name:
                    description: Name of the workload.
                    type: string
                required:
                - apiVersion
                - kind
                - name
                type: object
            required:
            - strategy
            - workloadRef
            type: object
          status:
            default:
              currentStepIndex: 0
              currentStepState: ""
              observedGeneration: 0
            description: The observed state of the release.
            nullable: true
            properties:
              blueGreenStatus:
                description: Takes the place of canaryStatus in a blue-green Rollout.
                properties:
                  currentStepIndex:
                    description: Index of the current step, starting at 1.
                    format: int32
                    type: integer
                  currentStepState:
                    description: |-
                      State of the step, from BeforeStepUpgrade to Completed. Change StepPaused to StepReady to
                      approve it.
                    type: string
                  finalisingStep:
                    description: The current cleanup step at the end of a release; END when cleanup is done.
                    type: string
                  lastUpdateTime:
                    description: "When the step state last changed: pauses count from it."
                    format: date-time
                    nullable: true
                    type: string
                  message:
                    description: The BatchRelease's status message.
                    type: string
                  nextStepIndex:
                    description: Index of the next step, or -1 for none. Set another index to jump to that step.
                    format: int32
                    type: integer
                  observedRolloutID:
                    description: The release id that its Pods are labelled with.
                    type: string
                  observedWorkloadGeneration:
                    description: Generation of the workload whose revision is released.
                    type: integer
                  podTemplateHash:
                    description: The label value that identifies Pods of the new revision.
                    type: string
                  rolloutHash:
                    description: Hash of the plan in effect.
                    type: string
                  stableRevision:
                    description: The revision before this release.
                    type: string
                  updatedReadyReplicas:
                    description: Pods of the new revision that are ready.
                    format: int32
                    type: integer
                  updatedReplicas:
                    description: Pods of the new revision.
                    format: int32
                    type: integer
                  updatedRevision:
                    description: The revision that is released.
                    type: string
                type: object
              canaryStatus:
                description: The current or last release. Unset before the first one.
                properties:
                  canaryReadyReplicas:
                    description: Pods of the new revision that are ready.
                    format: int32
                    type: integer
                  canaryReplicas:
                    description: Pods of the new revision.
                    format: int32
                    type: integer
                  canaryRevision:
                    description: The revision that is released.
                    type: string
                  currentStepIndex:
                    description: Index of the current step, starting at 1.
                    format: int32
                    type: integer
                  currentStepState:
                    description: |-
                      State of the step, from BeforeStepUpgrade to Completed. Change StepPaused to StepReady to
                      approve it.
                    type: string
                  finalisingStep:
                    description: The current cleanup step at the end of a release; END when cleanup is done.
                    type: string
                  lastUpdateTime:
                    description: "When the step state last changed: pauses count from it."
                    format: date-time
                    nullable: true
                    type: string
                  message:
                    description: The BatchRelease's status message.
                    type: string
                  nextStepIndex:
                    description: Index of the next step, or -1 for none. Set another index to jump to that step.
                    format: int32
                    type: integer
                  observedRolloutID:
                    description: The release id that its Pods are labelled with.
                    type: string
                  observedWorkloadGeneration:
                    description: Generation of the workload whose revision is released.
                    type: integer
                  podTemplateHash:
                    description: The label value that identifies Pods of the new revision.
                    type: string
                  rolloutHash:
                    description: Hash of the plan in effect.
                    type: string
                  stableRevision:
                    description: The revision before this release.
                    type: string
                required:
                - canaryReadyReplicas
                - canaryReplicas
                - canaryRevision
                - currentStepState
                - finalisingStep
                - nextStepIndex
                - podTemplateHash
                type: object
              check:
                description: The verdict on the current or last step, if it has checks.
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
                description: Conditions such as Progressing, Succeeded and Terminating.
                items:
                  properties:
                    lastTransitionTime:
                      description: When its status last changed.
                      format: date-time
                      nullable: true
                      type: string
                    lastUpdateTime:
                      description: When the condition was last updated.
                      format: date-time
                      nullable: true
                      type: string
                    message:
                      description: A human-readable message.
                      type: string
                    reason:
                      description: A machine-readable reason.
                      type: string
                    status:
                      description: True, False or Unknown.
                      type: string
                    type:
                      description: Type of the condition.
                      type: string
                  required:
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
              currentStepIndex:
                description: The current step, for `kubectl get`.
                format: int32
                type: integer
              currentStepState:
                description: The state of that step, for `kubectl get`.
                type: string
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
                type: string
              group:
                description: Whose turn it is, under the annotation sluice.dev/group.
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
              inheritedReplicas:
                description: "Set if the latest release superseded an unfinished one: the workload's replicas when that one began."
                format: int32
                type: integer
              lastDomain:
                description: The domain in which a ready Pod was last evicted. A rollback starts there.
                type: string
              message:
                description: A human-readable explanation of the phase.
                type: string
              notices:
                description: The latest Events, kept so that a restarted operator can write the missing ones.
                items:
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
                type: integer
              phase:
                description: Initial, Healthy, Progressing, Terminating, Disabling or Disabled.
                type: string
              rejected:
                description: >-
                  The revision that onFailure or an abort took back, until a new template or a
                  retry.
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
              rejectedChangeID:
                description: >-
                  The changeID that was last seen while a revision is rejected. Another one that
                  a person writes retries it.
                type: string
              sharedRouting:
                description: >-
                  The release's part in a TrafficRouting. Unset once its routes have left the new
                  Pods.
                properties:
                  leaving:
                    description: Whether the release waits for the routes to leave its new Pods.
                    type: boolean
                  name:
                    description: The TrafficRouting.
                    type: string
                  notes:
                    description: What the TrafficRouting says of its routes.
                    items:
                      type: string
                    type: array
                  revision:
                    description: The revision label of the new Pods, once they should get requests.
                    type: string
                  routed:
                    description: Whether a route may lead to the new Pods.
                    type: boolean
                type: object
              slackMessage:
                description: The Slack message that is edited as the release goes on.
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
              stableNodes:
                description: >-
                  How many Nodes a DaemonSet had before its release. Only an operator that cannot
                  read Nodes records it.
                type: integer
              traffic:
                description: >-
                  What the release has changed about Services and routes. Unset once they are
                  restored.
                properties:
                  allRevisions:
                    description: Whether the canary Service selects every revision instead.
                    type: boolean
                  appliedTime:
                    description: Since when the objects have said all this. The grace period counts from here.
                    format: date-time
                    nullable: true
                    type: string
                  canaryRevision:
                    description: The revision that the canary Service selects.
                    type: string
                  grpcRoute:
                    description: The GRPCRoute that leads to it.
                    type: string
                  grpcRouteGeneration:
                    description: The same for the GRPCRoute.
                    type: integer
                  httpRoute:
                    description: The HTTPRoute that leads to it.
                    type: string
                  ingress:
                    description: The Ingress that leads to it.
                    type: string
                  ingressClass:
                    description: The classType of that Ingress.
                    type: string
                  moreEntries:
                    description: The entries of trafficRoutings after the first.
                    items:
                      properties:
                        grpcRoute:
                          description: The GRPCRoute that leads to it.
                          type: string
                        grpcRouteGeneration:
                          description: The same for the GRPCRoute.
                          type: integer
                        httpRoute:
                          description: The HTTPRoute that leads to it.
                          type: string
                        ingress:
                          description: The Ingress that leads to it.
                          type: string
                        ingressClass:
                          description: The classType of that Ingress.
                          type: string
                        previewService:
                          description: The user's own Service for the new Pods.
                          type: string
                        references:
                          description: The objects of customNetworkRefs.
                          items:
                            properties:
                              apiVersion:
                                description: Its apiVersion.
                                type: string
                              kind:
                                description: Its kind.
                                type: string
                              name:
                                description: Its name.
                                type: string
                            type: object
                          type: array
                        routeGeneration:
                          description: The HTTPRoute's generation before the release. An older status is ignored.
                          type: integer
                        service:
                          description: The stable Service.
                          type: string
                        withoutCanaryService:
                          description: Set if the new Pods have no Service of their own.
                          type: boolean
                      type: object
                    type: array
                  pinnedRevision:
                    description: The only revision that the stable Service selects.
                    type: string
                  previewService:
                    description: The user's own Service for the new Pods.
                    type: string
                  references:
                    description: The objects of customNetworkRefs.
                    items:
                      properties:
                        apiVersion:
                          description: Its apiVersion.
                          type: string
                        kind:
                          description: Its kind.
                          type: string
                        name:
                          description: Its name.
                          type: string
                      type: object
                    type: array
                  routeGeneration:
                    description: The HTTPRoute's generation before the release. An older status is ignored.
                    type: integer
                  routed:
                    description: Whether the routes name the canary Service.
                    type: boolean
                  rulesOfStep:
                    description: The step whose matches and requestHeaderModifier apply.
                    format: int32
                    type: integer
                  scriptChanges:
                    additionalProperties:
                      type: string
                    description: >-
                      What scripts have changed, by object and Service. It restores an object that
                      has lost its annotation.
                    type: object
                  service:
                    description: The stable Service.
                    type: string
                  unconfirmedTime:
                    description: Since when they have said it without a Gateway's confirmation.
                    format: date-time
                    nullable: true
                    type: string
                  weight:
                    description: Percent of the requests that go to the canary Service.
                    format: int32
                    type: integer
                  withoutCanaryService:
                    description: Set if the new Pods have no Service of their own.
                    type: boolean
                type: object
              trafficShare:
                description: >-
                  Where requests go during a release, by the observed routes, selectors and ready
                  Pods.
                properties:
                  abandoned:
                    description: Percent that reach a revision that is superseded or being rolled back.
                    type: integer
                  failing:
                    description: Percent that go to a Service without ready Pods.
                    type: integer
                  matchesOfStep:
                    description: The step whose matches are in the routes.
                    type: integer
                  otherWorkloads:
                    description: Percent that reach the Pods of other workloads.
                    type: integer
                  stable:
                    description: Percent that reach the stable revision.
                    type: integer
                  unverified:
                    description: Set if it is not known that the proxy follows the routes.
                    type: boolean
                  updated:
                    description: Percent that reach the revision that is being released.
                    type: integer
                type: object
              trafficWarnings:
                description: What may hurt about the Services and routes, and holds nothing up.
                items:
                  properties:
                    message:
                      description: The object, the cause and the remedy.
                      type: string
                    reason:
                      description: A machine-readable reason.
                      type: string
                  type: object
                type: array
            required:
            - currentStepIndex
            - currentStepState
            type: object
        required:
        - spec
        title: Rollout
        type: object
        x-kubernetes-validations:
        - fieldPath: .spec.workloadRef
          message: Rollout 'ObjectRef' field is immutable
          rule: "!has(oldSelf.status) || !has(oldSelf.status.phase) || !(oldSelf.status.phase in ['Progressing', 'Terminating']) || (self.spec.workloadRef.apiVersion == oldSelf.spec.workloadRef.apiVersion && self.spec.workloadRef.kind == oldSelf.spec.workloadRef.kind && self.spec.workloadRef.name == oldSelf.spec.workloadRef.name)"
    served: true
    storage: true
    subresources:
      status: {}
  - additionalPrinterColumns:
    - description: The rollout status phase
      jsonPath: .status.phase
      name: STATUS
      type: string
    - description: The rollout canary status step
      jsonPath: .status.canaryStatus.currentStepIndex
      name: CANARY_STEP
      type: integer
    - description: The rollout canary status step state
      jsonPath: .status.canaryStatus.currentStepState
      name: CANARY_STATE
      type: string
    - description: The rollout canary status message
      jsonPath: .status.message
      name: MESSAGE
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: AGE
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: Releases each change of a workload in steps
        properties:
          spec:
            description: The workload to release, and the steps.
            properties:
              changeID:
                description: |-
                  Any text, such as the version being deployed. A new value only raises metadata.generation, which
                  makes Helm and Flux wait for a status that knows of the change they have applied.
                type: string
              disabled:
                default: false
                description: |-
                  If true, changes of the workload are no longer held. During a release, the remaining Pods
                  are updated.
                type: boolean
              objectRef:
                description: A reference to the workload.
                properties:
                  workloadRef:
                    description: The workload that is released.
                    properties:
                      apiVersion:
                        description: API group and version of the workload, such as apps/v1.
                        type: string
                      kind:
                        description: Kind of the workload, such as Deployment.
                        type: string
                      name:
                        description: Name of the workload.
                        type: string
                    required:
                    - apiVersion
                    - kind
                    - name
                    type: object
                type: object
              onFailure:
                description: |-
                  What happens after the progress deadline: Hold (the default) leaves the Pods as they are, and
                  RollBack restores the stable revision.
                enum:
                - Hold
                - RollBack
                type: string
              progressDeadlineSeconds:
                description: |-
                  Seconds without progress after which a release is stuck. Defaults to the workload's
                  progressDeadlineSeconds, or to 600.
                format: int32
                minimum: 1
                type: integer
              rolloutID:
                description: >-
                  Deprecated and ignored. Set the label rollouts.kruise.io/rollout-id on the
                  workload instead.
                type: string
              strategy:
                description: The release strategy.
                properties:
                  blueGreen:
                    description: Blue-green release settings, as in v1beta1.
                    properties:
                      disableGenerateCanaryService:
                        description: Not supported together with trafficRoutings.
                        type: boolean
                      failureThreshold:
                        description: >-
                          How many updated Pods of a batch may be unready. Defaults to the workload's
                          maxUnavailable.
                        x-kubernetes-int-or-string: true
                      steps:
                        description: The steps, in order. Each gives the total number of updated Pods at its end.
                        items:
                          description: One step.
                          properties:
                            matches:
                              description: >-
                                Requests for the new Pods, by headers, queryParams and path. Needs
                                trafficRoutings.
                              items:
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              maxItems: 16
                              type: array
                            pause:
                              description: The pause at the end of this step.
                              properties:
                                duration:
                                  description: Seconds to wait before the release continues. If unset, it waits for approval.
                                  format: int32
                                  minimum: 0
                                  type: integer
                              type: object
                            replicas:
                              description: Total updated Pods at the end of this step, as a number or a percentage.
                              x-kubernetes-int-or-string: true
                            requestHeaderModifier:
                              description: >-
                                Headers to set, add or remove in the requests for the new Pods. Needs
                                trafficRoutings.
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            traffic:
                              description: Share of the requests for the new Pods, such as 20%. Needs trafficRoutings.
                              type: string
                          type: object
                          x-kubernetes-validations:
                          - message: replicas cannot be empty
                            rule: has(self.replicas)
                        maxItems: 50
                        type: array
                      trafficRoutingRef:
                        description: Name of a TrafficRouting in this namespace, whose routes apply during a release.
                        type: string
                      trafficRoutings:
                        description: "Each entry is a Service, alone or with its routes: gateway, ingress or customNetworkRefs."
                        items:
                          properties:
                            gracePeriodSeconds:
                              default: 3
                              description: Seconds that a change of routes may take.
                              format: int32
                              type: integer
                            service:
                              description: Service of the stable Pods.
                              type: string
                          required:
                          - service
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        type: array
                    type: object
                  canary:
                    description: Release in batches, or through a canary Deployment.
                    properties:
                      disableGenerateCanaryService:
                        description: Not supported together with trafficRoutings.
                        type: boolean
                      failureThreshold:
                        description: >-
                          How many updated Pods of a batch may be unready. Defaults to the workload's
                          maxUnavailable.
                        x-kubernetes-int-or-string: true
                      patchPodTemplateMetadata:
                        description: Metadata for the Pods of a canary Deployment.
                        properties:
                          annotations:
                            additionalProperties:
                              type: string
                            description: Annotations for the Pods of a canary Deployment.
                            type: object
                          labels:
                            additionalProperties:
                              type: string
                            description: Labels for the Pods of a canary Deployment.
                            type: object
                        type: object
                      steps:
                        description: The steps, in order. Each gives the total number of updated Pods at its end.
                        items:
                          description: One step.
                          properties:
                            matches:
                              description: >-
                                Requests for the new Pods, by headers, queryParams and path. Needs
                                trafficRoutings.
                              items:
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              maxItems: 16
                              type: array
                            pause:
                              description: The pause at the end of this step.
                              properties:
                                duration:
                                  description: Seconds to wait before the release continues. If unset, it waits for approval.
                                  format: int32
                                  minimum: 0
                                  type: integer
                              type: object
                            replicas:
                              description: Total updated Pods at the end of this step, as a number or a percentage.
                              x-kubernetes-int-or-string: true
                            requestHeaderModifier:
                              description: >-
                                Headers to set, add or remove in the requests for the new Pods. Needs
                                trafficRoutings.
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            weight:
                              description: Percent of the traffic; without replicas, percent of the Pods.
                              format: int32
                              type: integer
                          type: object
                          x-kubernetes-validations:
                          - message: weight and replicas cannot be empty at the same time
                            rule: has(self.replicas) || has(self.weight)
                        type: array
                      trafficRoutings:
                        description: "Each entry is a Service, alone or with its routes: gateway, ingress or customNetworkRefs."
                        items:
                          properties:
                            gracePeriodSeconds:
                              default: 3
                              description: Seconds that a change of routes may take.
                              format: int32
                              type: integer
                            service:
                              description: Service of the stable Pods.
                              type: string
                          required:
                          - service
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        type: array
                    type: object
                    x-kubernetes-validations:
                    - message: The number of Canary.Steps cannot be empty
                      rule: has(self.steps) && size(self.steps) > 0
                  paused:
                    description: Pauses the release.
                    type: boolean
                type: object
                x-kubernetes-validations:
                - message: Canary and BlueGreen cannot both be empty
                  rule: has(self.canary) || has(self.blueGreen)
                - message: Canary and BlueGreen cannot both be set
                  rule: "!has(self.canary) || !has(self.blueGreen)"
            required:
            - objectRef
            - strategy
            type: object
          status:
            description: The observed state of the release.
            nullable: true
            properties:
              blueGreenStatus:
                description: Takes the place of canaryStatus in a blue-green Rollout.
                properties:
                  currentStepIndex:
                    description: Index of the current step, starting at 1.
                    format: int32
                    type: integer
                  currentStepState:
                    description: |-
                      State of the step, from BeforeStepUpgrade to Completed. Change StepPaused to StepReady to
                      approve it.
                    type: string
                  finalisingStep:
                    description: The current cleanup step at the end of a release; END when cleanup is done.
                    type: string
                  lastUpdateTime:
                    description: "When the step state last changed: pauses count from it."
                    format: date-time
                    nullable: true
                    type: string
                  message:
                    description: The BatchRelease's status message.
                    type: string
                  nextStepIndex:
                    description: Index of the next step, or -1 for none. Set another index to jump to that step.
                    format: int32
                    type: integer
                  observedRolloutID:
                    description: The release id that its Pods are labelled with.
                    type: string
                  observedWorkloadGeneration:
                    description: Generation of the workload whose revision is released.
                    type: integer
                  podTemplateHash:
                    description: The label value that identifies Pods of the new revision.
                    type: string
                  rolloutHash:
                    description: Hash of the plan in effect.
                    type: string
                  stableRevision:
                    description: The revision before this release.
                    type: string
                  updatedReadyReplicas:
                    description: Pods of the new revision that are ready.
                    format: int32
                    type: integer
                  updatedReplicas:
                    description: Pods of the new revision.
                    format: int32
                    type: integer
                  updatedRevision:
                    description: The revision that is released.
                    type: string
                type: object
              canaryStatus:
                description: The current or last release. Unset before the first one.
                properties:
                  canaryReadyReplicas:
                    description: Pods of the new revision that are ready.
                    format: int32
                    type: integer
                  canaryReplicas:
                    description: Pods of the new revision.
                    format: int32
                    type: integer
                  canaryRevision:
                    description: The revision that is released.
                    type: string
                  currentStepIndex:
                    description: Index of the current step, starting at 1.
                    format: int32
                    type: integer
                  currentStepState:
                    description: |-
                      State of the step, from BeforeStepUpgrade to Completed. Change StepPaused to StepReady to
                      approve it.
                    type: string
                  finalisingStep:
                    description: The current cleanup step at the end of a release; END when cleanup is done.
                    type: string
                  lastUpdateTime:
                    description: "When the step state last changed: pauses count from it."
                    format: date-time
                    nullable: true
                    type: string
                  message:
                    description: The BatchRelease's status message.
                    type: string
                  nextStepIndex:
                    description: Index of the next step, or -1 for none. Set another index to jump to that step.
                    format: int32
                    type: integer
                  observedRolloutID:
                    description: The release id that its Pods are labelled with.
                    type: string
                  observedWorkloadGeneration:
                    description: Generation of the workload whose revision is released.
                    type: integer
                  podTemplateHash:
                    description: The label value that identifies Pods of the new revision.
                    type: string
                  rolloutHash:
                    description: Hash of the plan in effect.
                    type: string
                  stableRevision:
                    description: The revision before this release.
                    type: string
                required:
                - canaryReadyReplicas
                - canaryReplicas
                - canaryRevision
                - currentStepState
                - finalisingStep
                - nextStepIndex
                - podTemplateHash
                type: object
              check:
                description: The verdict on the current or last step, if it has checks.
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
                description: Conditions such as Progressing, Succeeded and Terminating.
                items:
                  properties:
                    lastTransitionTime:
                      description: When its status last changed.
                      format: date-time
                      nullable: true
                      type: string
                    lastUpdateTime:
                      description: When the condition was last updated.
                      format: date-time
                      nullable: true
                      type: string
                    message:
                      description: A human-readable message.
                      type: string
                    reason:
                      description: A machine-readable reason.
                      type: string
                    status:
                      description: True, False or Unknown.
                      type: string
                    type:
                      description: Type of the condition.
                      type: string
                  required:
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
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
                type: string
              group:
                description: Whose turn it is, under the annotation sluice.dev/group.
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
              inheritedReplicas:
                description: "Set if the latest release superseded an unfinished one: the workload's replicas when that one began."
                format: int32
                type: integer
              lastDomain:
                description: The domain in which a ready Pod was last evicted. A rollback starts there.
                type: string
              message:
                description: A human-readable explanation of the phase.
                type: string
              notices:
                description: The latest Events, kept so that a restarted operator can write the missing ones.
                items:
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
                type: integer
              phase:
                description: Initial, Healthy, Progressing, Terminating, Disabling or Disabled.
                type: string
              rejected:
                description: >-
                  The revision that onFailure or an abort took back, until a new template or a
                  retry.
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
              rejectedChangeID:
                description: >-
                  The changeID that was last seen while a revision is rejected. Another one that
                  a person writes retries it.
                type: string
              sharedRouting:
                description: >-
                  The release's part in a TrafficRouting. Unset once its routes have left the new
                  Pods.
                properties:
                  leaving:
                    description: Whether the release waits for the routes to leave its new Pods.
                    type: boolean
                  name:
                    description: The TrafficRouting.
                    type: string
                  notes:
                    description: What the TrafficRouting says of its routes.
                    items:
                      type: string
                    type: array
                  revision:
                    description: The revision label of the new Pods, once they should get requests.
                    type: string
                  routed:
                    description: Whether a route may lead to the new Pods.
                    type: boolean
                type: object
              slackMessage:
                description: The Slack message that is edited as the release goes on.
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
              stableNodes:
                description: >-
                  How many Nodes a DaemonSet had before its release. Only an operator that cannot
                  read Nodes records it.
                type: integer
              traffic:
                description: >-
                  What the release has changed about Services and routes. Unset once they are
                  restored.
                properties:
                  allRevisions:
                    description: Whether the canary Service selects every revision instead.
                    type: boolean
                  appliedTime:
                    description: Since when the objects have said all this. The grace period counts from here.
                    format: date-time
                    nullable: true
                    type: string
                  canaryRevision:
                    description: The revision that the canary Service selects.
                    type: string
                  grpcRoute:
                    description: The GRPCRoute that leads to it.
                    type: string
                  grpcRouteGeneration:
                    description: The same for the GRPCRoute.
                    type: integer
                  httpRoute:
                    description: The HTTPRoute that leads to it.
                    type: string
                  ingress:
                    description: The Ingress that leads to it.
                    type: string
                  ingressClass:
                    description: The classType of that Ingress.
                    type: string
                  moreEntries:
                    description: The entries of trafficRoutings after the first.
                    items:
                      properties:
                        grpcRoute:
                          description: The GRPCRoute that leads to it.
                          type: string
                        grpcRouteGeneration:
                          description: The same for the GRPCRoute.
                          type: integer
                        httpRoute:
                          description: The HTTPRoute that leads to it.
                          type: string
                        ingress:
                          description: The Ingress that leads to it.
                          type: string
                        ingressClass:
                          description: The classType of that Ingress.
                          type: string
                        previewService:
                          description: The user's own Service for the new Pods.
                          type: string
                        references:
                          description: The objects of customNetworkRefs.
                          items:
                            properties:
                              apiVersion:
                                description: Its apiVersion.
                                type: string
                              kind:
                                description: Its kind.
                                type: string
                              name:
                                description: Its name.
                                type: string
                            type: object
                          type: array
                        routeGeneration:
                          description: The HTTPRoute's generation before the release. An older status is ignored.
                          type: integer
                        service:
                          description: The stable Service.
                          type: string
                        withoutCanaryService:
                          description: Set if the new Pods have no Service of their own.
                          type: boolean
                      type: object
                    type: array
                  pinnedRevision:
                    description: The only revision that the stable Service selects.
                    type: string
                  previewService:
                    description: The user's own Service for the new Pods.
                    type: string
                  references:
                    description: The objects of customNetworkRefs.
                    items:
                      properties:
                        apiVersion:
                          description: Its apiVersion.
                          type: string
                        kind:
                          description: Its kind.
                          type: string
                        name:
                          description: Its name.
                          type: string
                      type: object
                    type: array
                  routeGeneration:
                    description: The HTTPRoute's generation before the release. An older status is ignored.
                    type: integer
                  routed:
                    description: Whether the routes name the canary Service.
                    type: boolean
                  rulesOfStep:
                    description: The step whose matches and requestHeaderModifier apply.
                    format: int32
                    type: integer
                  scriptChanges:
                    additionalProperties:
                      type: string
                    description: >-
                      What scripts have changed, by object and Service. It restores an object that
                      has lost its annotation.
                    type: object
                  service:
                    description: The stable Service.
                    type: string
                  unconfirmedTime:
                    description: Since when they have said it without a Gateway's confirmation.
                    format: date-time
                    nullable: true
                    type: string
                  weight:
                    description: Percent of the requests that go to the canary Service.
                    format: int32
                    type: integer
                  withoutCanaryService:
                    description: Set if the new Pods have no Service of their own.
                    type: boolean
                type: object
              trafficShare:
                description: >-
                  Where requests go during a release, by the observed routes, selectors and ready
                  Pods.
                properties:
                  abandoned:
                    description: Percent that reach a revision that is superseded or being rolled back.
                    type: integer
                  failing:
                    description: Percent that go to a Service without ready Pods.
                    type: integer
                  matchesOfStep:
                    description: The step whose matches are in the routes.
                    type: integer
                  otherWorkloads:
                    description: Percent that reach the Pods of other workloads.
                    type: integer
                  stable:
                    description: Percent that reach the stable revision.
                    type: integer
                  unverified:
                    description: Set if it is not known that the proxy follows the routes.
                    type: boolean
                  updated:
                    description: Percent that reach the revision that is being released.
                    type: integer
                type: object
              trafficWarnings:
                description: What may hurt about the Services and routes, and holds nothing up.
                items:
                  properties:
                    message:
                      description: The object, the cause and the remedy.
                      type: string
                    reason:
                      description: A machine-readable reason.
                      type: string
                  type: object
                type: array
            type: object
        required:
        - spec
        title: Rollout
        type: object
        x-kubernetes-validations:
        - fieldPath: .spec.objectRef
          message: Rollout 'ObjectRef' field is immutable
          rule: "!has(oldSelf.status) || !has(oldSelf.status.phase) || !(oldSelf.status.phase in ['Progressing', 'Terminating']) || !has(oldSelf.spec.objectRef.workloadRef) || (has(self.spec.objectRef.workloadRef) && self.spec.objectRef.workloadRef.apiVersion == oldSelf.spec.objectRef.workloadRef.apiVersion && self.spec.objectRef.workloadRef.kind == oldSelf.spec.objectRef.workloadRef.kind && self.spec.objectRef.workloadRef.name == oldSelf.spec.objectRef.workloadRef.name)"
    served: true
    storage: false
    subresources:
      status: {}
