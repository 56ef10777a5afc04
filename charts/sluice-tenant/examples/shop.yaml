host: acme.shop.example
owners: [{ kind: Group, name: acme-admins }]
app: { image: registry.example/web:1.4.2, version: "1.4.2" }
apps:
  api:
    image: registry.example/api:1.4.2
    version: "1.4.2"
    path: /api
    env: { STORE_URL: "redis://store:6379" }
    spec:
      drain: { deadlineSeconds: 3600 }
env: { LOG_LEVEL: info }
counter: { enabled: false }
