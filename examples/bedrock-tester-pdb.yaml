# Half of the Pods of bedrock-tester.yaml may be unavailable at a time, as in the published
# bedrock.yaml (`disruption_policy.max_unavailable: 50%`).
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: bedrock-tester-sts-dev
spec:
  maxUnavailable: 50%
  selector:
    matchLabels:
      app: bedrock-tester-sts-dev
