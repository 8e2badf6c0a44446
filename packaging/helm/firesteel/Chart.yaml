apiVersion: v2
name: firesteel
description: A highly available cluster manager for Apache Spark, with three secured masters and a pool of workers
type: application
version: 0.11.0
appVersion: "0.11.0"
