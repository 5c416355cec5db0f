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
                  description: One preset, query, URL, Job or approval.
                  properties:
                    approval:
                      description: "Instead of a query: true waits for `sluice approve`."
                      type: boolean
                    body:
                      description: JSON to send. Variables are replaced in its strings.
                      x-kubernetes-preserve-unknown-fields: true
                    datadog:
                      description: "Instead of PromQL: a query to Datadog."
                      nullable: true
                      properties:
                        delaySeconds:
                          description: How late the data arrives, by default 60.
                          format: int32
                          minimum: 0
                          type: integer
                        dividedBy:
                          description: A denominator. A missing numerator then counts as zero.
                          maxLength: 8192
                          type: string
                        query:
                          description: >-
                            With $pods among its tags and `by {pod_name}`; or with versionTag; or one
                            series, and max or min.
                          type: string
                        versionTag:
                          description: "Compares versions instead of Pods: the tag by which the query is grouped, such as version."
                          maxLength: 8192
                          type: string
                      required:
                      - query
                      type: object
                    dividedBy:
                      description: A denominator for the query. A missing numerator then counts as zero.
                      maxLength: 8192
                      type: string
                    expect:
                      description: A test of a field in the JSON answer. A wrong value is a breach.
                      nullable: true
                      properties:
                        equals:
                          description: The JSON value that it must have. Variables are replaced in its strings.
                          x-kubernetes-preserve-unknown-fields: true
                        field:
                          description: Its path, such as result.checks[0].ok.
                          type: string
                        max:
                          description: The highest good number.
                          type: number
                        min:
                          description: The lowest good number.
                          type: number
                      required:
                      - field
                      type: object
                    flaggerMetadata:
                      additionalProperties:
                        type: string
                      description: "Instead of body: sends what Flagger does, with this metadata."
                      nullable: true
                      type: object
                    followsLoad:
                      description: >-
                        Whether the value grows with a Pod's requests, as CPU does. By default that is
                        read from the query.
                      type: boolean
                    headers:
                      description: HTTP headers.
                      items:
                        description: An HTTP header, with either value or valueFrom.
                        properties:
                          name:
                            description: Its name.
                            type: string
                          value:
                            description: Its value, with variables.
                            maxLength: 8192
                            type: string
                          valueFrom:
                            description: Where its value is.
                            nullable: true
                            properties:
                              secretKeyRef:
                                description: A Secret of the same namespace, with the label sluice.dev/hook-secret=true.
                                properties:
                                  key:
                                    description: The key in its data.
                                    type: string
                                  name:
                                    description: The Secret's name.
                                    type: string
                                required:
                                - key
                                - name
                                type: object
                            required:
                            - secretKeyRef
                            type: object
                        required:
                        - name
                        type: object
                      nullable: true
                      type: array
                    job:
                      description: "Instead of a query: a Job, which must complete."
                      nullable: true
                      properties:
                        cronJob:
                          description: A suspended CronJob of the same namespace, whose jobTemplate is used.
                          type: string
                        releaseImage:
                          description: |-
                            Whether containers from a repository of the workload get the released image. If it is not set, a Job
                            before the release waits until the CronJob has that image.
                          type: boolean
                      required:
                      - cronJob
                      type: object
                    max:
                      description: >-
                        A fixed upper limit instead of the comparison. Three breaches in ten samples
                        fail.
                      type: number
                    method:
                      description: The HTTP method; by default GET, or POST if there is a body.
                      enum:
                      - GET
                      - POST
                      - PUT
                      - PATCH
                      - DELETE
                      type: string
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
                    onBreach:
                      description: |-
                        For a URL or query that runs once: whether three breaches in a row Fail (the default), or Hold the
                        release until an answer is good.
                      enum:
                      - Fail
                      - Hold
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
                    provider:
                      description: >-
                        The metric provider in the operator's settings; by default prometheus, or
                        datadog.
                      maxLength: 8192
                      type: string
                    query:
                      description: |-
                        PromQL with one series for each Pod. $pods stands for the matchers of the namespace and the Pods;
                        $namespace, $name, $revision, $podRevision, $version, $step and $cluster describe the release.
                        Without $pods: one series, and max or min.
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
                    timeoutSeconds:
                      description: How long a call may take, by default 15; or a Job, by default 600.
                      format: int32
                      minimum: 1
                      type: integer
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
                      description: |-
                        Instead of a query: an address that is called at each look, or outside a step until it has a result.
                        2xx is good; 412 and 500 are breaches, and so is 503 for a GET.
                      maxLength: 8192
                      type: string
                    when:
                      description: |-
                        When it runs: BeforeRelease (before the first Pod), BeforeTraffic (when a step's Pods are ready),
                        DuringStep (the default, except for an approval) or AfterRelease (after the last step).
                      enum:
                      - BeforeRelease
                      - BeforeTraffic
                      - DuringStep
                      - AfterRelease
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
