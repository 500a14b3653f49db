apiVersion: v2
name: quorate
description: Distributed coordination for .NET and ZooKeeper clients
type: application
version: 0.5.0
appVersion: "0.5.0"
# Pods are numbered from 1, and take their member IDs from the pod index label.
kubeVersion: ">=1.28.0-0"
