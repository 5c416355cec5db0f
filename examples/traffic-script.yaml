# Traffic routing by a Lua script, here for Contour's HTTPProxy: 5%, then 50% of the requests.
# The operator needs `--custom-kind httpproxies.projectcontour.io`.
apiVersion: v1
kind: ConfigMap
metadata:
  name: kruise-rollout-configuration
  namespace: kruise-rollout
data:
  lua.traffic.routing.HTTPProxy.projectcontour.io: |
    assert(not obj.matches, "this script has only weights")
    assert(obj.canaryService ~= obj.stableService, "this script needs a canary Service")
    for _, route in ipairs(obj.data.spec.routes) do
      for _, stable in ipairs(route.services or {}) do
        if stable.name == obj.stableService then
          assert(#route.services == 1, "the route has other Services")
          local canary = json.decode(json.encode(stable))
          canary.name = obj.canaryService
          stable.weight, canary.weight = obj.stableWeight, obj.canaryWeight
          route.services = {stable, canary}
        end
      end
    end
    return obj.data
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: tickets
spec:
  replicas: 4
  selector:
    matchLabels:
      app: tickets
  template:
    metadata:
      labels:
        app: tickets
    spec:
      containers:
      - name: tickets
        image: registry.example.com/tickets:v1
---
apiVersion: v1
kind: Service
metadata:
  name: tickets
spec:
  selector:
    app: tickets
  ports:
  - port: 80
    targetPort: 8080
---
apiVersion: projectcontour.io/v1
kind: HTTPProxy
metadata:
  name: tickets
spec:
  virtualhost:
    fqdn: tickets.example.com
  routes:
  - services:
    - name: tickets
      port: 80
---
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata:
  name: tickets
spec:
  workloadRef:
    apiVersion: apps/v1
    kind: Deployment
    name: tickets
  strategy:
    canary:
      trafficRoutings:
      - service: tickets
        customNetworkRefs:
        - apiVersion: projectcontour.io/v1
          kind: HTTPProxy
          name: tickets
      steps:
      - replicas: 1
        traffic: 5%
      - replicas: 50%
        traffic: 50%
        pause:
          duration: 600
      - replicas: 100%
