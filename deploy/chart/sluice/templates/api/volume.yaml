{{- if and .Values.api.enabled (not .Values.api.postgres.existingSecret) }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- include "sluice.metadata" (list $ "api" "sluice-api") | nindent 2 }}
  annotations:
    # It holds the audit trail.
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  {{- with .Values.api.persistence.storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests: {storage: {{ quote .Values.api.persistence.size }}}
{{- end }}
