using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Generates docs/reference/events.md from the session event types and checks that the page is up to date.</summary>
public sealed class EventsPageTests
{
    /// <summary>Descriptions of the fields that have no summary, by field name or by event type and field name.</summary>
    private static readonly Dictionary<string, string> Descriptions = new(StringComparer.Ordinal)
    {
        ["ack_by"] = "The time by which the worker must acknowledge the assignment.",
        ["approval"] =
            "The approval that the retry needs: `as_planned` (the same as for the first attempt), `human` (a person must approve) or `none`.",
        ["approval_id"] = "The ID of the approval request.",
        ["approval.expired/reason"] = "Why the request ended: `sla` (it timed out and was replaced) or `voided` (it is no longer needed).",
        ["approved"] = "True for an approval, false for a rejection.",
        ["assignment_id"] = "The ID of the run's assignment to the worker.",
        ["attempt"] = "The attempt number of the step, starting at 1.",
        ["attempts"] = "The attempt number of each step that the approval covers.",
        ["automatic"] = "True if Cavra made the decision automatically.",
        ["by"] = "The approver who voted.",
        ["checks"] = "The results of the worker's preflight checks, which determine whether the worker can run the steps.",
        ["credential_id"] = "The ID of the leased credential.",
        ["credential_ids"] = "The IDs of the credentials that were leased for the step.",
        ["data"] = "The output text, with secrets redacted.",
        ["decided_at"] = "When the decision was made.",
        ["decided_by"] = "Who made the decision.",
        ["detail"] = "A human-readable explanation.",
        ["digest"] = "The digest (hash) that identifies the exact content to be approved.",
        ["directive"] = "The action that the operator requested.",
        ["environment"] = "The run's environment: `dev`, `staging` or `prod`.",
        ["environment_profile"] = "The set of safety rules that applies to the run, such as `prod-standard`.",
        ["escalated_from"] = "The ID of the expired approval request that this request replaces, if any.",
        ["execution_ms"] = "How long the command ran, in milliseconds.",
        ["execution.rollback.completed/reason"] = "Why the rollback failed, or null if it succeeded.",
        ["execution.step.failed/reason"] = "Why the step did not succeed, such as `exit_code` or `timeout`.",
        ["exit_code"] = "The command's exit code, if there is one.",
        ["expires_at"] = "When the approval request expires.",
        ["fenced"] =
            "True if the server revoked the worker's assignment to the run. The server rejects any later results from that worker for the run.",
        ["gate"] = "This request's position in the run's list of planned approvals, starting at 0. The value is -1 if the request is for a retry.",
        ["hosts"] = "The hosts whose state changed, each with its new state.",
        ["idempotency_key"] = "The idempotency key of the request that started the run, if any.",
        ["is_rollback"] = "True if the event applies to the step's rollback instead of the step itself.",
        ["lease_id"] = "The ID of the lease.",
        ["next_try_at"] = "When the new attempt starts, if it is delayed.",
        ["notes"] = "The approver's comment.",
        ["outcome"] = "The result: `succeeded`, `failed`, `unknown` or `not_run`.",
        ["plan_digest"] = "The digest (hash) of the run's plan, which is the list of steps to run.",
        ["quorum"] = "The number of approvers required from each role or group, such as `1 of sre and 1 of dba`.",
        ["requested_by"] = "The user or service account that requested the run.",
        ["role"] = "The role that the approver used to vote.",
        ["rules"] = "The policy rules that applied, each with its ID and reason.",
        ["runbook_digest"] = "The digest (hash) of the runbook version.",
        ["runbook_id"] = "The ID of the runbook.",
        ["runbook_version"] = "The version of the runbook.",
        ["sandbox_profile"] = "The sandbox profile that the steps run under.",
        ["session.assignment_failed/attempt"] = "The number of times that the run has been assigned to a worker, including this time.",
        ["session.assignment_failed/reason"] =
            "Why the assignment failed: `no_ack` (the worker did not respond in time), `refused` (it declined the run), "
            + "`assignment_error` (its preflight checks failed or timed out) or `worker_lost`.",
        ["step_count"] = "The number of steps in the run.",
        ["step_numbers"] = "The numbers of the steps that the approval request covers.",
        ["successor"] = "The ID of the approval request that replaces this one, if any.",
        ["then"] = "What the run does after the rollback: `fail` or `pause`.",
        ["ticket_id"] = "The ticket that the run is for.",
        ["title"] = "The title of the run.",
        ["transport_channel"] = "How the server communicates with the worker: `websocket`, `grain` (an Orleans connection) or `in_process`.",
        ["truncated"] = "True if some output was dropped because it exceeded the size limit.",
        ["ttl_s"] = "The lifetime of the lease, in seconds.",
        ["use_workers"] = "Whether the `worker_orchestration.enabled` feature flag was on when the run was created.",
        ["valid_until"] = "When the certificate expires.",
        ["validation_mode"] = "The approval mode, which determines which steps need approval.",
        ["values"] = "The names and values that were inserted.",
        ["verdict"] = "The policy's decision: `allow`, `require_approval` or `deny`.",
        ["worker_id"] = "The ID of the worker.",
    };

    [Fact]
    public void EventsPage_GeneratedFromEventTypes_IsUpToDate()
    {
        var summaries = XmlSummaryReader.ForAssembly(typeof(SessionEvent).Assembly);
        var page = new StringBuilder("""
            # Events

            This page lists the events that Cavra records during a run. It is generated from the code. To update it, run
            `CAVRA_WRITE_DOCS=1 ./cavra test EventsPage`.

            Get a run's events with `GET /api/v1/executions/{id}/events`, or stream them from the WebSocket `/ws/executions/{id}`.
            Events are numbered consecutively, starting at 1.

            Every event has the fields `event`, `event_id`, `session_id` (the run ID), `step_number` (or null), `timestamp`, `payload` and `meta`.
            Events that change the run's state also have `from`, `to` and `reason`. The `detail` field is a human-readable explanation.
            Later releases may add event types and fields, so ignore any that you do not recognize.


            """);
        var shared = GetEventTypesByName()
            .SelectMany(e => GetPayloadFields(e.Type).Select(f => (Name: GetJsonName(f), Text: summaries.GetSummary(f))))
            .Where(f => f.Text.Length > 0 && f.Name != "detail")
            .GroupBy(f => f)
            .Where(f => f.Count() > 1)
            .Select(f => f.Key)
            .Order()
            .ToList();
        page.Append("## Common payload fields\n\nThe following fields appear in the payloads of several event types:\n\n");
        foreach (var (name, text) in shared) page.Append($"- `{name}`: {text}\n");
        page.Append('\n');
        foreach (var (name, type) in GetEventTypesByName())
        {
            page.Append($"## {name}\n\n{summaries.GetSummary(type)}\n\n");
            var fields = GetPayloadFields(type).ToList();
            if (fields.Count == 0) continue;
            page.Append(fields.Count == 1 ? "The event's payload has one field:\n\n" : "The event's payload has the following fields:\n\n");
            foreach (var field in fields)
            {
                var text = summaries.GetSummary(field) is { Length: > 0 } summary
                    ? summary
                    : Descriptions.GetValueOrDefault($"{name}/{GetJsonName(field)}") ?? Descriptions.GetValueOrDefault(GetJsonName(field));
                page.Append(text is null ? $"- `{GetJsonName(field)}`\n" : $"- `{GetJsonName(field)}`: {text}\n");
            }

            page.Append('\n');
        }

        GeneratedDocument
            .CompareOrWrite(
                "docs/reference/events.md",
                page.ToString().ReplaceLineEndings("\n").Replace("\n\n\n", "\n\n", StringComparison.Ordinal).TrimEnd() + "\n"
            )
            .ShouldBeNull();
    }

    private static IEnumerable<(string Name, Type Type)> GetEventTypesByName() =>
        from type in typeof(SessionEvent).Assembly.GetTypes()
        where type.IsSubclassOf(typeof(SessionEvent)) && !type.IsAbstract
        let name = ((SessionEvent)RuntimeHelpers.GetUninitializedObject(type)).Type
        orderby name
        select (name, type);

    private static string GetJsonName(PropertyInfo field) =>
        field.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? JsonNamingPolicy.SnakeCaseLower.ConvertName(field.Name);

    private static IEnumerable<PropertyInfo> GetPayloadFields(Type type) =>
        type.GetProperties()
            .Where(p => p.GetCustomAttribute<JsonIgnoreAttribute>() is not { Condition: JsonIgnoreCondition.Always })
            .Where(p => p.Name is not ("From" or "To" or "Type" or "StateReason"))
            .OrderBy(p => p.MetadataToken);
}
