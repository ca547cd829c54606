apiVersion: v2
name: demo
description: The TODO web site without Radial
type: application
version: 0.1.0
appVersion: "1.0"
