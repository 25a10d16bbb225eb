namespace Cavra.Actors.Domain.Tests.Hooks;

/// <summary>Sample webhook payloads in the formats that each provider's public documentation describes.</summary>
internal static class SampleWebhookPayloads
{
    internal const string Alertmanager = """
        {
          "version": "4", "groupKey": "{}:{alertname=\"DiskFull\"}", "truncatedAlerts": 0, "status": "firing", "receiver": "cavra",
          "groupLabels": {"alertname": "DiskFull"}, "commonLabels": {"alertname": "DiskFull"}, "commonAnnotations": {},
          "externalURL": "http://alertmanager.example:9093",
          "alerts": [
            {
              "status": "firing", "labels": {"alertname": "DiskFull", "instance": "web-1:9100", "mountpoint": "/var", "severity": "critical"},
              "annotations": {"summary": "/var is 97% full"}, "startsAt": "2026-01-31T11:58:00.000Z", "endsAt": "0001-01-01T00:00:00Z",
              "generatorURL": "http://prometheus.example/graph", "fingerprint": "b1c2d3e4f5a60718"
            },
            {
              "status": "resolved", "labels": {"alertname": "DiskFull", "instance": "web-2:9100"}, "annotations": {},
              "startsAt": "2026-01-31T10:00:00.000Z", "endsAt": "2026-01-31T11:00:00.000Z", "generatorURL": "", "fingerprint": "0011223344556677"
            }
          ]
        }
        """;

    internal const string Grafana = """
        {
          "receiver": "cavra", "status": "firing", "orgId": 1, "version": "1", "groupKey": "{}:{}", "truncatedAlerts": 0, "title": "[FIRING:1]",
          "state": "alerting", "message": "**Firing**", "groupLabels": {}, "commonLabels": {}, "commonAnnotations": {},
          "externalURL": "http://grafana.example/",
          "alerts": [
            {
              "status": "firing", "labels": {"alertname": "HighLatency", "team": "web"}, "annotations": {"description": "p99 is over 2 s"},
              "startsAt": "2026-01-31T12:00:00Z", "endsAt": "0001-01-01T00:00:00Z", "values": {"B": 2.4}, "fingerprint": "57c6d9296de2ad39",
              "generatorURL": "http://grafana.example/alerting/1/edit", "silenceURL": "", "dashboardURL": "", "panelURL": ""
            }
          ]
        }
        """;

    internal const string Pagerduty = """
        {
          "event": {
            "id": "01CHSZ0ZVX3Y8V4N1Q8M8R1T2K", "event_type": "incident.triggered", "resource_type": "incident",
            "occurred_at": "2026-01-31T12:00:01.000Z",
            "agent": null, "client": null,
            "data": {
              "id": "PGR0VU2", "type": "incident", "self": "https://api.pagerduty.com/incidents/PGR0VU2",
              "html_url": "https://acme.pagerduty.com/incidents/PGR0VU2",
              "number": 4821, "status": "triggered", "incident_key": "d3640fbd41094207a1c11e58e46b1662", "created_at": "2026-01-31T12:00:00Z",
              "title": "Checkout answers 5xx", "service": {"id": "PF9KMXH", "type": "service_reference", "summary": "checkout"}, "urgency": "high",
              "priority": {"id": "PSO75BM", "type": "priority_reference", "summary": "P1"}, "assignees": [], "teams": []
            }
          }
        }
        """;

    internal const string Opsgenie = """
        {
          "action": "Create", "integrationId": "37c8f316-17c6-49d7-899b-9c7e540c048d", "integrationName": "Cavra", "source": {"name": "",
          "type": "web"},
          "alert": {
            "alertId": "052652ac-5d1c-464a-812a-7dd18bbfba8c", "message": "Queue is stuck", "tags": ["queue"], "tinyId": "23", "entity": "orders",
            "alias": "queue-orders", "createdAt": 1769860800000, "updatedAt": 1769860801000, "username": "monitor", "priority": "P2",
            "details": {"host": "mq-1"}
          }
        }
        """;

    internal const string Jira = """
        {
          "timestamp": 1769860800000, "webhookEvent": "jira:issue_created", "issue_event_type_name": "issue_created", "user": {"displayName": "Vera"},
          "issue": {
            "id": "10002", "self": "https://acme.atlassian.net/rest/api/2/issue/10002", "key": "OPS-7",
            "fields": {
              "summary": "Restart the search service", "created": "2026-01-31T12:00:00.000+0000", "issuetype": {"name": "Incident"},
              "project": {"key": "OPS"}, "priority": {"name": "High"}, "status": {"name": "To Do", "statusCategory": {"key": "new"}},
              "labels": ["search"]
            }
          }
        }
        """;

    internal const string Servicenow = """
        {
          "sys_id": "9d385017c611228701d22104cc95c371", "number": "INC0010023", "short_description": "Mail is slow", "state": "1", "priority": "2",
          "category": "software", "opened_at": "2026-01-31 12:00:00", "assignment_group": {"display_value": "Mail",
          "link": "https://acme.service-now.com/x"},
          "cmdb_ci": {"value": "5f9b83bfc0a8010e005a2b3212c30f91", "link": "https://acme.service-now.com/y"}
        }
        """;

    internal const string Generic = """
        {"id": "job-17", "title": "Nightly backup failed", "severity": "major", "starts_at": "2026-01-31T03:00:00Z", "labels": {"job": "backup"}}
        """;
}
