apiVersion: v2
name: weir
description: Real-time sFlow analytics, as a single server or a highly available cluster
type: application
# deploy/version.sh sets both versions.
version: 0.8.1
appVersion: "0.8"
kubeVersion: ">=1.25.0-0"
keywords: [sflow, network, monitoring, ddos]
