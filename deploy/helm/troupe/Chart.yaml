apiVersion: v2
name: troupe
description: A cluster of disposable Troupe nodes on PostgreSQL
type: application
version: 0.10.0
kubeVersion: '>=1.30.0-0'
