apiVersion: v2
name: sluice
description: Sluice, a shuffle engine for the files of data lakes, as a cluster or as a scheduled job
type: application
version: 0.11.0
appVersion: 0.11.0
kubeVersion: ">=1.27.0-0"
