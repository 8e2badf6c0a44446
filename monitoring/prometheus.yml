# Example for Prometheus: https://prometheus.io/docs/prometheus/latest/configuration/configuration/
# Any master names all masters and workers that there are, so nothing changes here when one is added.
global:
  scrape_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: firesteel
    http_sd_configs: # each may be down: name all masters that you have
      - url: http://m1:8080/metrics/targets
      - url: http://m2:8080/metrics/targets
      - url: http://m3:8080/metrics/targets
    # With authentication, give this job and each url above the token of a viewer. The service discovery of
    # Prometheus 2.42 needs the type:
    # authorization: {type: Bearer, credentials_file: /etc/prometheus/firesteel.token}
    # After clusterd setup, begin each url with https://, and add "scheme: https" to this job. Give this job and each
    # url a copy of a master's /etc/firesteel/ca.crt. Workers are still scraped without TLS:
    # tls_config: {ca_file: /etc/prometheus/firesteel-ca.crt}
