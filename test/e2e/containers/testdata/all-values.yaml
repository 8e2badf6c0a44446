# Sets nearly every value of the chart.
image: firesteel
imagePullPolicy: IfNotPresent
imagePullSecrets: [{name: registry}]
properties: {spark.deploy.defaultCores: 7, spark.deploy.retainedDrivers: 2000000}
podSecurityContext: {supplementalGroups: [5000], fsGroup: ""}
masters:
  serviceAccountAnnotations: {role: masters}
  properties: {spark.deploy.defaultCores: 9}
  env: [{name: FIRESTEEL_CONNECT_PORT, value: "15002"}]
  volumes: [{name: more, emptyDir: {}}]
  volumeMounts: [{name: more, mountPath: /more}]
  podAnnotations: {team: data}
  podLabels: {team: data}
  nodeSelector: {kind: small}
  tolerations: [{key: small, operator: Exists}]
  topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: ScheduleAnyway}]
workers:
  cores: 1
  memory: 1g
  hostMemory: 3Gi
  labels: [ssd]
  dataAfter: 1h
  startTimeout: 20m
  terminationGracePeriodSeconds: 600
  cacheClaim: cache
  scratch: {emptyDir: {}}
  resources: {limits: {cpu: 2}}
  env: [{name: SITE, value: "a $b"}]
  volumes: [{name: more, emptyDir: {}}]
  volumeMounts: [{name: more, mountPath: /more}]
  podAnnotations: {team: data}
  podLabels: {team: data}
  nodeSelector: {kind: large}
  tolerations: [{key: large, operator: Exists}]
  patch:
    spec:
      volumes: [{name: patched, emptyDir: {}}]
      containers:
        - {name: worker, env: [{name: PATCHED, value: too}], volumeMounts: [{name: patched, mountPath: /patched}]}
extraPools:
  - {name: other, provider: kubernetes, max: 1, worker: {cores: 1, memory: 1g, labels: [other]}, options: {image: x}}
sharedStorage: {existingClaim: shared, mountPath: /shared}
service: {type: LoadBalancer, host: spark.example, annotations: {internal: "true"}, loadBalancerSourceRanges: [10.0.0.0/8]}
ingress: {enabled: true, host: web.example, className: nginx, annotations: {team: data}, tlsSecretName: web}
tls: {secretName: web}
sso: {issuer: "https://id.invalid", clientId: firesteel, secretName: sso, roles: "viewer=*"}
