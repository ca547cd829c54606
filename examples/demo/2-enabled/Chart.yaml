apiVersion: v2
name: demo
description: The TODO web site with Radial enabled
type: application
version: 0.2.0
appVersion: "1.0"
