# Alerts start runs (docs/guides/webhooks.md). Merge the receiver and its route into your own configuration.
#   cavra hook add alerts --kind alertmanager --ticket 'INC-{{/labels/alertname}}' --runbook RUNBOOK
# shows the hook's address and its secret, which belongs into the credentials file.
route:
  receiver: cavra
  group_by: [alertname]
  group_wait: 10s
  group_interval: 1m
  # Alerts that were held back are tried again with the next reminder.
  repeat_interval: 30m

receivers:
  - name: cavra
    webhook_configs:
      - url: https://cavra.example.com/hooks/HOOK
        send_resolved: true
        http_config:
          authorization:
            credentials_file: /etc/alertmanager/cavra-hook.secret
