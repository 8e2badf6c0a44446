# Example for Prometheus: https://prometheus.io/docs/prometheus/latest/configuration/configuration/
# Any master names all masters and workers that there are, so nothing changes here when one is added.
global:
  scrape_interval: 15s

rule_files:
  - alerts.yml

# For a cluster without authentication, delete scheme and every authorization and tls_config, and use http:// in each url.
scrape_configs:
  - job_name: firesteel
    scheme: https
    authorization: &token
      type: Bearer # the service discovery of Prometheus 2.42 needs the type
      credentials_file: firesteel.token
    tls_config: &tls
      ca_file: firesteel-ca.crt
      server_name: node.firesteel.internal # in the certificate of every master and worker; it needs no DNS record
    http_sd_configs: # each may be down: name all masters that you have
      - {url: "https://m1:8080/metrics/targets", authorization: *token, tls_config: *tls}
      - {url: "https://m2:8080/metrics/targets", authorization: *token, tls_config: *tls}
      - {url: "https://m3:8080/metrics/targets", authorization: *token, tls_config: *tls}
