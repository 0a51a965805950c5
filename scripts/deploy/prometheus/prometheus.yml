# Scrapes the three nodes of compose.yaml. Put your own nodes in the place of these; keep "sluice" in the job's name, by
# which alerts.yml knows them.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files:
  - alerts.yml
scrape_configs:
  - job_name: sluice
    static_configs:
      - targets: ["sluice-1:8080", "sluice-2:8080", "sluice-3:8080"]
