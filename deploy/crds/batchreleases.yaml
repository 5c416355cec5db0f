# Made by `cargo xtask generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: batchreleases.rollouts.kruise.io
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
    kind: BatchRelease
    plural: batchreleases
    singular: batchrelease
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.workloadRef.kind
      name: KIND
      type: string
    - jsonPath: .status.phase
      name: PHASE
      type: string
    - jsonPath: .status.canaryStatus.currentBatch
      name: BATCH
      type: integer
    - jsonPath: .status.canaryStatus.batchState
      name: BATCH-STATE
      type: string
    - jsonPath: .spec.workloadRef.apiVersion
      name: APIVERSION
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: AGE
      type: date
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: Updates a workload batch by batch
        properties:
          spec:
            description: The workload to release, and how far the release may go.
            properties:
              releasePlan:
                description: The batches.
                properties:
                  batchPartition:
                    description: >-
                      Zero-based index of the last batch that may start. If unset, the release is
                      finalized.
                    format: int32
                    type: integer
                  batches:
                    description: The batches, in order. Each gives the total number of updated Pods at its end.
                    items:
                      description: One batch.
                      properties:
                        canaryReplicas:
                          description: Total updated Pods at the end of this batch, as a number or a percentage.
                          x-kubernetes-int-or-string: true
                      required:
                      - canaryReplicas
                      type: object
                    type: array
                  enableExtraWorkloadForCanary:
                    description: >-
                      Requests a canary Deployment, unless rollingStyle is set. Ignored for other
                      workload kinds.
                    type: boolean
                  failureThreshold:
                    description: >-
                      How many updated Pods of a batch may be unready. Defaults to the workload's
                      maxUnavailable.
                    x-kubernetes-int-or-string: true
                  finalizingPolicy:
                    description: WaitResume after a success, else Immediate.
                    type: string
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
                  rollingStyle:
                    description: Partition, Canary or BlueGreen.
                    type: string
                  rolloutID:
                    description: The release id that its Pods are labelled with.
                    type: string
                type: object
              workloadRef:
                description: The workload that is updated.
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
            - releasePlan
            type: object
          status:
            description: The observed state of the release.
            nullable: true
            properties:
              approvedReplicas:
                description: >-
                  The largest batch allowed so far. Updated Pods beyond it go back to the stable
                  revision.
                x-kubernetes-int-or-string: true
              canaryStatus:
                description: The current batch.
                properties:
                  batchReadyTime:
                    description: When the batch became ready.
                    format: date-time
                    nullable: true
                    type: string
                  batchState:
                    description: Upgrading, Verifying or Ready.
                    type: string
                  currentBatch:
                    description: Zero-based index of the batch.
                    format: int32
                    type: integer
                  noNeedUpdateReplicas:
                    description: In a rollback in batches, the Pods that already ran the target revision.
                    format: int32
                    type: integer
                  updatedReadyReplicas:
                    description: Pods of the new revision that are ready.
                    format: int32
                    type: integer
                  updatedReplicas:
                    description: Pods of the new revision.
                    format: int32
                    type: integer
                required:
                - currentBatch
                type: object
              collisionCount:
                description: Used to name canary Deployments. Stored, but has no effect.
                format: int32
                type: integer
              conditions:
                description: Conditions that report progress and problems.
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
              initialReplicas:
                description: The workload's replicas when the release began.
                format: int32
                type: integer
              lastEvictionTime:
                description: When a Pod was last evicted.
                format: date-time
                nullable: true
                type: string
              lastProgressTime:
                description: When the batch last made progress. Unset while it is not waiting for Pods.
                format: date-time
                nullable: true
                type: string
              message:
                description: A human-readable description of what the release is waiting for.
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
              observedGeneration:
                description: The generation that this status describes.
                type: integer
              observedReleasePlanHash:
                description: Hash of the plan in effect.
                type: string
              observedRolloutID:
                description: The rolloutID that this status describes.
                type: string
              observedWorkloadReplicas:
                description: The workload's replicas when the batch size was last computed; -1 before that.
                format: int32
                type: integer
              phase:
                description: Preparing, Progressing, Finalizing or Completed.
                type: string
              progressedReplicas:
                description: The progress, in Pods, at lastProgressTime.
                format: int32
                type: integer
              revertsToStable:
                description: >-
                  Whether stableRevision is known well enough to send surplus and superseded Pods
                  back to it.
                type: boolean
              scaledSinceReady:
                description: Whether the workload was scaled, and the batch has not been ready since.
                type: boolean
              stableRevision:
                description: The revision before this release.
                type: string
              updateFailing:
                description: Whether the updated Pods are failing, or were before they were removed.
                type: boolean
              updateRevision:
                description: The revision that is released.
                type: string
              verifiedBatch:
                description: >-
                  The last batch that had Pods, from 0, if they came up. Without it no batch
                  passes without Pods.
                type: integer
            type: object
        required:
        - spec
        title: BatchRelease
        type: object
        x-kubernetes-validations:
        - fieldPath: .spec.workloadRef
          message: workloadRef is immutable until the BatchRelease is Completed
          rule: "!has(oldSelf.status) || !has(oldSelf.status.phase) || oldSelf.status.phase == 'Completed' || !has(oldSelf.spec.workloadRef) || (has(self.spec.workloadRef) && self.spec.workloadRef.apiVersion == oldSelf.spec.workloadRef.apiVersion && self.spec.workloadRef.kind == oldSelf.spec.workloadRef.kind && self.spec.workloadRef.name == oldSelf.spec.workloadRef.name)"
    served: true
    storage: true
    subresources:
      status: {}
  - additionalPrinterColumns:
    - jsonPath: .spec.targetReference.workloadRef.kind
      name: KIND
      type: string
    - jsonPath: .status.phase
      name: PHASE
      type: string
    - jsonPath: .status.canaryStatus.currentBatch
      name: BATCH
      type: integer
    - jsonPath: .status.canaryStatus.batchState
      name: BATCH-STATE
      type: string
    - jsonPath: .spec.targetReference.workloadRef.apiVersion
      name: APIVERSION
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: AGE
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: Updates a workload batch by batch
        properties:
          spec:
            description: The workload to release, and how far the release may go.
            properties:
              releasePlan:
                description: The batches.
                properties:
                  batchPartition:
                    description: >-
                      Zero-based index of the last batch that may start. If unset, the release is
                      finalized.
                    format: int32
                    type: integer
                  batches:
                    description: The batches, in order. Each gives the total number of updated Pods at its end.
                    items:
                      description: One batch.
                      properties:
                        canaryReplicas:
                          description: Total updated Pods at the end of this batch, as a number or a percentage.
                          x-kubernetes-int-or-string: true
                      required:
                      - canaryReplicas
                      type: object
                    type: array
                  enableExtraWorkloadForCanary:
                    description: >-
                      Requests a canary Deployment, unless rollingStyle is set. Ignored for other
                      workload kinds.
                    type: boolean
                  failureThreshold:
                    description: >-
                      How many updated Pods of a batch may be unready. Defaults to the workload's
                      maxUnavailable.
                    x-kubernetes-int-or-string: true
                  finalizingPolicy:
                    description: WaitResume after a success, else Immediate.
                    type: string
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
                  rollingStyle:
                    description: Partition, Canary or BlueGreen.
                    type: string
                  rolloutID:
                    description: The release id that its Pods are labelled with.
                    type: string
                type: object
              targetReference:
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
            required:
            - releasePlan
            - targetReference
            type: object
          status:
            description: The observed state of the release.
            nullable: true
            properties:
              approvedReplicas:
                description: >-
                  The largest batch allowed so far. Updated Pods beyond it go back to the stable
                  revision.
                x-kubernetes-int-or-string: true
              canaryStatus:
                description: The current batch.
                properties:
                  batchReadyTime:
                    description: When the batch became ready.
                    format: date-time
                    nullable: true
                    type: string
                  batchState:
                    description: Upgrading, Verifying or Ready.
                    type: string
                  currentBatch:
                    description: Zero-based index of the batch.
                    format: int32
                    type: integer
                  noNeedUpdateReplicas:
                    description: In a rollback in batches, the Pods that already ran the target revision.
                    format: int32
                    type: integer
                  updatedReadyReplicas:
                    description: Pods of the new revision that are ready.
                    format: int32
                    type: integer
                  updatedReplicas:
                    description: Pods of the new revision.
                    format: int32
                    type: integer
                required:
                - currentBatch
                type: object
              collisionCount:
                description: Used to name canary Deployments. Stored, but has no effect.
                format: int32
                type: integer
              conditions:
                description: Conditions that report progress and problems.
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
              initialReplicas:
                description: The workload's replicas when the release began.
                format: int32
                type: integer
              lastEvictionTime:
                description: When a Pod was last evicted.
                format: date-time
                nullable: true
                type: string
              lastProgressTime:
                description: When the batch last made progress. Unset while it is not waiting for Pods.
                format: date-time
                nullable: true
                type: string
              message:
                description: A human-readable description of what the release is waiting for.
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
              observedGeneration:
                description: The generation that this status describes.
                type: integer
              observedReleasePlanHash:
                description: Hash of the plan in effect.
                type: string
              observedRolloutID:
                description: The rolloutID that this status describes.
                type: string
              observedWorkloadReplicas:
                description: The workload's replicas when the batch size was last computed; -1 before that.
                format: int32
                type: integer
              phase:
                description: Preparing, Progressing, Finalizing or Completed.
                type: string
              progressedReplicas:
                description: The progress, in Pods, at lastProgressTime.
                format: int32
                type: integer
              revertsToStable:
                description: >-
                  Whether stableRevision is known well enough to send surplus and superseded Pods
                  back to it.
                type: boolean
              scaledSinceReady:
                description: Whether the workload was scaled, and the batch has not been ready since.
                type: boolean
              stableRevision:
                description: The revision before this release.
                type: string
              updateFailing:
                description: Whether the updated Pods are failing, or were before they were removed.
                type: boolean
              updateRevision:
                description: The revision that is released.
                type: string
              verifiedBatch:
                description: >-
                  The last batch that had Pods, from 0, if they came up. Without it no batch
                  passes without Pods.
                type: integer
            type: object
        required:
        - spec
        title: BatchRelease
        type: object
        x-kubernetes-validations:
        - fieldPath: .spec.targetReference
          message: workloadRef is immutable until the BatchRelease is Completed
          rule: "!has(oldSelf.status) || !has(oldSelf.status.phase) || oldSelf.status.phase == 'Completed' || !has(oldSelf.spec.targetReference.workloadRef) || (has(self.spec.targetReference.workloadRef) && self.spec.targetReference.workloadRef.apiVersion == oldSelf.spec.targetReference.workloadRef.apiVersion && self.spec.targetReference.workloadRef.kind == oldSelf.spec.targetReference.workloadRef.kind && self.spec.targetReference.workloadRef.name == oldSelf.spec.targetReference.workloadRef.name)"
    served: true
    storage: false
    subresources:
      status: {}
