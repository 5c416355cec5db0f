# Made by `cargo xtask generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: rolloutchecks.sluice.dev
spec:
  group: sluice.dev
  names:
    categories:
    - sluice
    kind: RolloutCheck
    plural: rolloutchecks
    singular: rolloutcheck
  scope: Namespaced
  versions:
  - name: v1alpha1
    schema:
      openAPIV3Schema:
        description: Judges each step of the rollouts that name it in the annotation sluice.dev/check
        properties:
          spec:
            description: The checks that each step of a rollout must pass.
            properties:
              checks:
                description: From 1 to 10 checks. The worst verdict among them is the step's.
                items:
                  description: One preset, query or URL.
                  properties:
                    dividedBy:
                      description: A denominator for the query. A missing numerator then counts as zero.
                      maxLength: 8192
                      type: string
                    followsLoad:
                      description: >-
                        Whether the value grows with a Pod's requests, as CPU does. By default that is
                        read from the query.
                      type: boolean
                    max:
                      description: >-
                        A fixed upper limit instead of the comparison. Three breaches in ten samples
                        fail.
                      type: number
                    min:
                      description: >-
                        A fixed lower limit instead of the comparison. Three breaches in ten samples
                        fail.
                      type: number
                    name:
                      description: A DNS label that no other check here has.
                      type: string
                    namespaceLabel:
                      description: Replaces the spec's namespaceLabel for this check.
                      maxLength: 8192
                      type: string
                    onNoData:
                      description: "What too few samples mean: Hold (the default) waits for more, and Skip lets the step end."
                      enum:
                      - Hold
                      - Skip
                      type: string
                    podLabel:
                      description: Replaces the spec's podLabel for this check.
                      maxLength: 8192
                      type: string
                    preset:
                      description: "Instead of a query: a built-in one, with its own rule unless the check has a tolerance, max or min."
                      enum:
                      - cpu
                      - memory
                      - restarts
                      - otel-errors
                      - otel-latency
                      - otel-throughput
                      - istio-errors
                      - istio-latency
                      - istio-throughput
                      - linkerd-errors
                      - linkerd-latency
                      - linkerd-throughput
                      type: string
                    query:
                      description: |-
                        PromQL with one series for each Pod. $pods stands for the matchers of the namespace and the Pods;
                        $namespace, $name, $revision, $podRevision and $cluster describe the workload. Without $pods: one
                        series, and max or min.
                      maxLength: 8192
                      type: string
                    steps:
                      description: |-
                        The steps that it applies to, by default all: a Rollout's indexes from 1, or a StatefulsetRollout's
                        percents.
                      items:
                        format: int32
                        minimum: 1
                        type: integer
                      type: array
                    tolerance:
                      description: The same as an amount in the metric's unit, which error ratios need.
                      minimum: 0
                      type: number
                    tolerancePercent:
                      description: >-
                        How much worse than the stable Pods the updated ones may be, besides noise; by
                        default 20.
                      minimum: 0
                      type: number
                    url:
                      description: "Instead of a query: one GET for each look. 2xx is good; 412, 500 and 503 are breaches."
                      maxLength: 8192
                      type: string
                    worse:
                      description: "The direction of harm in a comparison: Higher (the default) or Lower."
                      enum:
                      - Higher
                      - Lower
                      type: string
                  required:
                  - name
                  type: object
                maxItems: 10
                minItems: 1
                type: array
              durationSeconds:
                description: |-
                  How long the updated Pods are watched: a multiple of ten, by default 600. Sluice looks ten times
                  in it.
                format: int32
                minimum: 10
                multipleOf: 10
                type: integer
              namespaceLabel:
                description: The metrics' label for the namespace, by default namespace.
                maxLength: 8192
                type: string
              podLabel:
                description: The metrics' label for a Pod's name, by default pod.
                maxLength: 8192
                type: string
              rangeSeconds:
                description: The range of the presets' rates, by default 120. It must hold two scrapes.
                format: int32
                minimum: 1
                type: integer
              warmUpSeconds:
                description: >-
                  Ignored time after a Pod becomes ready, by default 60. Sluice adds the query's
                  longest range.
                format: int32
                minimum: 0
                type: integer
            required:
            - checks
            type: object
        required:
        - spec
        title: RolloutCheck
        type: object
    served: true
    storage: true
