apiVersion: v2
name: homeport
description: One region of a Homeport cluster, with one pod in each zone
type: application
version: 0.4.0
appVersion: "0.4.0"
kubeVersion: ">=1.27.0-0"
