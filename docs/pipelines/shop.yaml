# Copy this file to deploy/shop.yaml in your application's repository. The pipeline sets version and image.
apiVersion: sluice.dev/v1alpha1
kind: AppDeployment
metadata: { name: shop }
spec:
  version: "0"
  image: shop
  replicas: 3
  ports: [{ name: http, containerPort: 8080 }]
  template:
    spec:
      containers:
        - name: app
          envFrom: [{ secretRef: { name: shop-database } }]
  gates:
    # Runs once, before the new version has a pod.
    - name: migrate
      before: Pods
      job: { command: [shop, migrate] }
    # Tests a pod of the new version before it receives traffic.
    - name: smoke
      before: Traffic
      job: { command: [shop, smoke-test, "$(SLUICE_REVISION_URL)"] }
