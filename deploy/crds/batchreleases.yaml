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
            description: What is released, and how far it may go.
            properties:
              releasePlan:
                description: The batches.
                properties:
                  batchPartition:
                    description: >-
                      The last batch that may be begun, from 0; absent, the release is brought to its
                      end.
                    format: int32
                    type: integer
                  batches:
                    description: In order; each says how many Pods are updated at its end.
                    items:
                      description: One batch.
                      properties:
                        canaryReplicas:
                          description: "How many Pods are updated at the end of this batch, those before included: a number or a percentage."
                          x-kubernetes-int-or-string: true
                      required:
                      - canaryReplicas
                      type: object
                    type: array
                  enableExtraWorkloadForCanary:
                    description: >-
                      True asks for a canary Deployment, which is not served; no matter on other
                      kinds.
                    type: boolean
                  failureThreshold:
                    description: >-
                      How many updated Pods of a batch may be unready; absent, the workload's
                      maxUnavailable.
                    x-kubernetes-int-or-string: true
                  finalizingPolicy:
                    description: WaitResume after a success, else Immediate.
                    type: string
                  patchPodTemplateMetadata:
                    description: For the Pods of a canary Deployment; kept, without effect on batches.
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
                    description: Partition; Canary and BlueGreen are not served.
                    type: string
                  rolloutID:
                    description: Id of this release, as its Pods are labelled.
                    type: string
                type: object
              workloadRef:
                description: The workload that is updated.
                properties:
                  apiVersion:
                    description: Its API group and version, such as apps/v1.
                    type: string
                  kind:
                    description: Its kind, such as Deployment.
                    type: string
                  name:
                    description: Its name.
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
            description: Where a release stands.
            nullable: true
            properties:
              approvedReplicas:
                description: >-
                  The largest batch allowed so far. Updated Pods beyond it go back to the stable
                  revision.
                x-kubernetes-int-or-string: true
              canaryStatus:
                description: The batch that is under way.
                properties:
                  batchReadyTime:
                    description: Since when it is ready.
                    format: date-time
                    nullable: true
                    type: string
                  batchState:
                    description: Upgrading, Verifying or Ready.
                    type: string
                  currentBatch:
                    description: Which batch, from 0.
                    format: int32
                    type: integer
                  noNeedUpdateReplicas:
                    description: Pods that ran the revision already, in a roll back in batches.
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
                description: For names of canary Deployments; kept.
                format: int32
                type: integer
              conditions:
                description: What went wrong or is slow.
                items:
                  description: A condition, in the shape of this group.
                  properties:
                    lastTransitionTime:
                      description: When its status last changed.
                      format: date-time
                      nullable: true
                      type: string
                    lastUpdateTime:
                      description: When anything of it last changed.
                      format: date-time
                      nullable: true
                      type: string
                    message:
                      description: A sentence for people.
                      type: string
                    reason:
                      description: One word for machines.
                      type: string
                    status:
                      description: True, False or Unknown.
                      type: string
                    type:
                      description: What it is about.
                      type: string
                  required:
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
              evicting:
                description: UIDs of the Pods that are about to be evicted, or were and have not gone.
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
                description: When the batch last got on; absent while nothing is waited for.
                format: date-time
                nullable: true
                type: string
              message:
                description: What it waits for, for people.
                type: string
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
                      description: >-
                        Name of the Event. It is fixed in advance, so sending the notice twice makes
                        one Event.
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
                description: The generation that this status speaks of.
                format: int64
                type: integer
              observedReleasePlanHash:
                description: Hash of the plan that is followed.
                type: string
              observedRolloutID:
                description: The rolloutID that this status speaks of.
                type: string
              observedWorkloadReplicas:
                description: Replicas of the workload when the batch was last counted; -1 for never.
                format: int32
                type: integer
              phase:
                description: Preparing, Progressing, Finalizing or Completed.
                type: string
              progressedReplicas:
                description: How far it had come at lastProgressTime.
                format: int32
                type: integer
              revertsToStable:
                description: >-
                  Whether stableRevision is known well enough to send surplus and superseded Pods
                  back to it.
                type: boolean
              stableRevision:
                description: The revision before this release.
                type: string
              updateRevision:
                description: The revision that is released.
                type: string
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
            description: What is released, and how far it may go.
            properties:
              releasePlan:
                description: The batches.
                properties:
                  batchPartition:
                    description: >-
                      The last batch that may be begun, from 0; absent, the release is brought to its
                      end.
                    format: int32
                    type: integer
                  batches:
                    description: In order; each says how many Pods are updated at its end.
                    items:
                      description: One batch.
                      properties:
                        canaryReplicas:
                          description: "How many Pods are updated at the end of this batch, those before included: a number or a percentage."
                          x-kubernetes-int-or-string: true
                      required:
                      - canaryReplicas
                      type: object
                    type: array
                  enableExtraWorkloadForCanary:
                    description: >-
                      True asks for a canary Deployment, which is not served; no matter on other
                      kinds.
                    type: boolean
                  failureThreshold:
                    description: >-
                      How many updated Pods of a batch may be unready; absent, the workload's
                      maxUnavailable.
                    x-kubernetes-int-or-string: true
                  finalizingPolicy:
                    description: WaitResume after a success, else Immediate.
                    type: string
                  patchPodTemplateMetadata:
                    description: For the Pods of a canary Deployment; kept, without effect on batches.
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
                    description: Partition; Canary and BlueGreen are not served.
                    type: string
                  rolloutID:
                    description: Id of this release, as its Pods are labelled.
                    type: string
                type: object
              targetReference:
                description: What is updated.
                properties:
                  workloadRef:
                    description: The workload that is released.
                    properties:
                      apiVersion:
                        description: Its API group and version, such as apps/v1.
                        type: string
                      kind:
                        description: Its kind, such as Deployment.
                        type: string
                      name:
                        description: Its name.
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
            description: Where a release stands.
            nullable: true
            properties:
              approvedReplicas:
                description: >-
                  The largest batch allowed so far. Updated Pods beyond it go back to the stable
                  revision.
                x-kubernetes-int-or-string: true
              canaryStatus:
                description: The batch that is under way.
                properties:
                  batchReadyTime:
                    description: Since when it is ready.
                    format: date-time
                    nullable: true
                    type: string
                  batchState:
                    description: Upgrading, Verifying or Ready.
                    type: string
                  currentBatch:
                    description: Which batch, from 0.
                    format: int32
                    type: integer
                  noNeedUpdateReplicas:
                    description: Pods that ran the revision already, in a roll back in batches.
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
                description: For names of canary Deployments; kept.
                format: int32
                type: integer
              conditions:
                description: What went wrong or is slow.
                items:
                  description: A condition, in the shape of this group.
                  properties:
                    lastTransitionTime:
                      description: When its status last changed.
                      format: date-time
                      nullable: true
                      type: string
                    lastUpdateTime:
                      description: When anything of it last changed.
                      format: date-time
                      nullable: true
                      type: string
                    message:
                      description: A sentence for people.
                      type: string
                    reason:
                      description: One word for machines.
                      type: string
                    status:
                      description: True, False or Unknown.
                      type: string
                    type:
                      description: What it is about.
                      type: string
                  required:
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
              evicting:
                description: UIDs of the Pods that are about to be evicted, or were and have not gone.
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
                description: When the batch last got on; absent while nothing is waited for.
                format: date-time
                nullable: true
                type: string
              message:
                description: What it waits for, for people.
                type: string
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
                      description: >-
                        Name of the Event. It is fixed in advance, so sending the notice twice makes
                        one Event.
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
                description: The generation that this status speaks of.
                format: int64
                type: integer
              observedReleasePlanHash:
                description: Hash of the plan that is followed.
                type: string
              observedRolloutID:
                description: The rolloutID that this status speaks of.
                type: string
              observedWorkloadReplicas:
                description: Replicas of the workload when the batch was last counted; -1 for never.
                format: int32
                type: integer
              phase:
                description: Preparing, Progressing, Finalizing or Completed.
                type: string
              progressedReplicas:
                description: How far it had come at lastProgressTime.
                format: int32
                type: integer
              revertsToStable:
                description: >-
                  Whether stableRevision is known well enough to send surplus and superseded Pods
                  back to it.
                type: boolean
              stableRevision:
                description: The revision before this release.
                type: string
              updateRevision:
                description: The revision that is released.
                type: string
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
