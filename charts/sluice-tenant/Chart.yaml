apiVersion: v2
name: sluice-tenant
description: One customer's namespace with an application, a sequence counter and an order book
type: application
version: 1.1.0
appVersion: 1.1.0
kubeVersion: ">=1.30.0-0"
keywords: [multi-tenancy, sluice]
