apiVersion: v2
name: sluice-tenant
description: One customer's namespace with its applications, and optionally a counter, an order book and other objects
type: application
version: 1.1.0
appVersion: 1.1.0
kubeVersion: ">=1.30.0-0"
keywords: [multi-tenancy, sluice]
