# Made by `cargo xtask generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: rollouthistories.rollouts.kruise.io
spec:
  group: rollouts.kruise.io
  names:
    kind: RolloutHistory
    plural: rollouthistories
    singular: rollouthistory
  scope: Namespaced
  versions:
  - name: v1alpha1
    schema:
      openAPIV3Schema:
        description: The record of one release of a Rollout
        properties:
          spec:
            description: Snapshots from the start of the release.
            properties:
              rollout:
                description: The Rollout.
                properties:
                  data:
                    description: The spec at the start of the release.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  name:
                    description: Name of the Rollout.
                    type: string
                  rolloutID:
                    description: Id of the release.
                    type: string
                required:
                - name
                - rolloutID
                type: object
              service:
                description: The Service, where traffic was routed.
                properties:
                  data:
                    description: The spec at the start of the release.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  name:
                    description: Name of the object.
                    type: string
                required:
                - name
                type: object
              trafficRouting:
                description: The objects that routed the traffic.
                properties:
                  httpRoute:
                    description: An HTTPRoute.
                    properties:
                      data:
                        description: The spec at the start of the release.
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      name:
                        description: Name of the object.
                        type: string
                    required:
                    - name
                    type: object
                  ingress:
                    description: An Ingress.
                    properties:
                      data:
                        description: The spec at the start of the release.
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      name:
                        description: Name of the object.
                        type: string
                    required:
                    - name
                    type: object
                type: object
              workload:
                description: The workload.
                properties:
                  apiVersion:
                    description: API group and version of the workload, such as apps/v1.
                    type: string
                  data:
                    description: The spec at the start of the release.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  kind:
                    description: Kind of the workload, such as Deployment.
                    type: string
                  name:
                    description: Name of the workload.
                    type: string
                required:
                - name
                type: object
            type: object
          status:
            description: How the release ended.
            nullable: true
            properties:
              canarySteps:
                description: The Pods of each step.
                items:
                  properties:
                    canaryStepIndex:
                      description: Index of the step, starting at 1.
                      format: int32
                      type: integer
                    pods:
                      description: The Pods that the step updated.
                      items:
                        properties:
                          ip:
                            description: IP address of the Pod.
                            type: string
                          name:
                            description: Name of the Pod.
                            type: string
                          nodeName:
                            description: The Node that the Pod ran on.
                            type: string
                        type: object
                      type: array
                  type: object
                type: array
              phase:
                description: Empty or completed.
                type: string
            type: object
        required:
        - spec
        title: RolloutHistory
        type: object
    served: true
    storage: true
    subresources:
      status: {}
