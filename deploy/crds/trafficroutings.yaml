# Made by `cargo xtask generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: trafficroutings.rollouts.kruise.io
spec:
  group: rollouts.kruise.io
  names:
    kind: TrafficRouting
    plural: trafficroutings
    singular: trafficrouting
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.phase
      name: STATUS
      type: string
    - jsonPath: .status.message
      name: MESSAGE
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: AGE
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: Sends chosen requests to the new Pods of the Rollouts that name it
        properties:
          spec:
            description: The routes, and what they do while a Rollout is releasing.
            properties:
              objectRef:
                description: The Services and their routes, as in a Rollout's trafficRoutings.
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
              strategy:
                description: Which requests go to the new Pods.
                properties:
                  matches:
                    description: Requests by headers, queryParams and path.
                    items:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    maxItems: 16
                    type: array
                  requestHeaderModifier:
                    description: Headers to set, add or remove in those requests.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  weight:
                    description: Their share in percent.
                    format: int32
                    type: integer
                type: object
            required:
            - objectRef
            - strategy
            type: object
          status:
            description: Who is releasing, and what the routes say.
            nullable: true
            properties:
              message:
                description: The phase and any problem, in words.
                type: string
              notes:
                description: Where the strategy's requests go, and what may hurt, in words.
                items:
                  type: string
                type: array
              observedGeneration:
                description: The generation that this status describes.
                type: integer
              phase:
                description: Initial, Healthy, Progressing, Finalizing or Terminating.
                type: string
              problem:
                description: What a user must fix. It blocks the Rollouts.
                properties:
                  message:
                    description: The object, the cause and the remedy.
                    type: string
                  reason:
                    description: A machine-readable reason.
                    type: string
                type: object
              rollouts:
                description: The Rollouts that are releasing.
                items:
                  properties:
                    name:
                      description: Its name.
                      type: string
                    revision:
                      description: The revision for which the routes are in effect.
                      type: string
                  type: object
                type: array
              routes:
                description: What has been changed for each Service. Unset once all is restored.
                items:
                  properties:
                    repeatedIngresses:
                      description: >-
                        The Ingresses that an earlier entry names too. Their canaries have the Service
                        in their name.
                      items:
                        type: string
                      type: array
                    rollout:
                      description: The Rollout to whose new Pods requests may go.
                      type: string
                    traffic:
                      description: What the objects should say.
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
                  type: object
                type: array
            type: object
        required:
        - spec
        title: TrafficRouting
        type: object
    served: true
    storage: true
    subresources:
      status: {}
