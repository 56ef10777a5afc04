# Registers metrics-server for the metrics.k8s.io API group. Apply it only after the pod is ready: a connection that the
# API server opens before kube-proxy has a rule for the Service is routed off the node, and HTTP/2 would keep reusing it.
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata:
  name: v1beta1.metrics.k8s.io
spec:
  group: metrics.k8s.io
  version: v1beta1
  groupPriorityMinimum: 100
  versionPriority: 100
  insecureSkipTLSVerify: true
  service: { name: metrics-server, namespace: kube-system }
