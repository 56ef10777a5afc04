apiVersion: v2
name: sluice-exchange
description: A production order book with backups, its trade history and a scheduled reconciliation
type: application
version: 1.1.0
appVersion: 1.1.0
kubeVersion: ">=1.30.0-0"
keywords: [order-book, sluice]
