# The values of chart 0.1.0, which are all that helm upgrade --reuse-values has after that version.
image: ""
sparkVersion: 3.5.9

masters:
  storage: 10Gi
  storageClass: ""
  resources:
    requests: {cpu: 500m, memory: 512Mi}

workers:
  min: 0
  max: 10
  cores: 4
  memory: 8g
  idleAfter: 2m
  patch: {}
