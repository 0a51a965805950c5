# Scrapes the three nodes of compose.yaml. Put your own nodes in the place of these; in the job "sluice", alerts.yml
# also reports a node that has never responded.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files:
  - alerts.yml
scrape_configs:
  - job_name: sluice
    static_configs:
      - targets: ["sluice-1:8080", "sluice-2:8080", "sluice-3:8080"]
