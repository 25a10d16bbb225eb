using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Cavra.Actors.Assurance;

/// <summary>One run of the retry worker.</summary>
/// <param name="Status">completed, skipped (the schedule is disabled) or failed.</param>
/// <param name="SelectedRetries">What it tried again, or in a dry run would have.</param>
public sealed record WorkerRun(
    string SchemaVersion,
    string Product,
    string RunId,
    DateTimeOffset GeneratedAt,
    string GeneratedBy,
    string Status,
    bool DryRun,
    RunSchedule Schedule,
    RunSummary Summary,
    RetryPlan RetryPlan,
    ImmutableArray<RetryDecision> SelectedRetries,
    ImmutableArray<FollowUpAction> FollowUpActions,
    ImmutableArray<string> Controls);

/// <summary>The window that a run stands for.</summary>
public sealed record RunSchedule(int IntervalMinutes, DateTimeOffset WindowStart, DateTimeOffset WindowEnd, bool Enabled, string Cadence)
{
    /// <summary>The last run that failed, or after which the schedule was switched on or off; null for none.</summary>
    public string? RenewedAfter { get; init; }
}

/// <summary>A run in numbers.</summary>
public sealed record RunSummary(
    int RetryPlanCount,
    int RetryableCount,
    int WaitingRetryCount,
    int SuppressedRetryCount,
    int SelectedRetryCount,
    int ApprovalPendingCount,
    int FollowUpActionCount
);

/// <summary>What a person may have to do about a decision.</summary>
/// <param name="ApprovalState">not_required (dry run), accepted or pending.</param>
public sealed record FollowUpAction(string Action, string Provider, string AuditId, string DeliveryId, string Reason, string ApprovalState)
{
    /// <summary>The acknowledgement that allowed the retry; null where none was needed or given.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AcknowledgementId { get; init; }

    /// <summary>Who was signed in and gave it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AcknowledgedBy { get; init; }
}

/// <summary>What a run of the retry worker selects, and which runs are the same. Pure.</summary>
public static class WorkerRules
{
    /// <summary>Longest interval: the windows of a day begin at midnight UTC.</summary>
    public const int MostMinutes = 24 * 60;

    /// <summary>Decides what a run does.</summary>
    /// <param name="deliveries">Those that fail, and those that were retried since the window began.</param>
    /// <param name="plan">Decisions about them.</param>
    /// <param name="last">The newest run; null for none.</param>
    public static WorkerRun Decide(
        RunAuditWorker command,
        RetryPlan plan,
        ImmutableArray<AuditDeliveryState> deliveries,
        DateTimeOffset now,
        WorkerRun? last = null
    )
    {
        // Switched off and on again is not the run from before, or the schedule would stay off; nor does a failed run stand for the next.
        var renews = last is not null && (last.Status == "failed" || last.Schedule.Enabled != command.Enabled);
        var renewedAfter = renews ? last!.RunId : last?.Schedule.RenewedAfter;
        var start = WindowStart(command.IntervalMinutes, now);
        var retryable = plan.RetryDecisions.Where(d => d.Action == "retry").ToImmutableArray();
        ProviderProgress? Allowed(RetryDecision d) =>
            deliveries.Where(s => s.DeliveryId == d.DeliveryId).Select(s => s.Find(d.Provider)).FirstOrDefault(p => p is { IsAccepted: true });
        bool Accepted(RetryDecision d) => Allowed(d) is not null;
        ImmutableArray<RetryDecision> selected = !command.Enabled
            ? []
            : [.. retryable.Where(d => command.DryRun || Accepted(d)).Take(command.MaxRetries)];
        string Approval(RetryDecision d) =>
            command.DryRun ? "not_required"
            : Accepted(d) ? "accepted"
            : "pending";
        FollowUpAction Action(RetryDecision d)
        {
            var by = command.DryRun ? null : Allowed(d)?.AcceptedBy;
            return new(d.Action, d.Provider, d.AuditId, d.DeliveryId, d.Reason, Approval(d))
            {
                AcknowledgementId = by?.AcknowledgementId,
                AcknowledgedBy = by?.Subject,
            };
        }

        ImmutableArray<FollowUpAction> actions = [.. plan.RetryDecisions.Select(Action)];
        var pending = command.DryRun ? 0 : retryable.Count(d => !Accepted(d));
        // Accepted decisions stand for a live run also after it has carried them out, or its repeat would be another run.
        var decisions = !command.Enabled ? [] : command.DryRun
            ? selected.Select(d => $"{d.DeliveryId}/{d.Provider}/{d.RetryCount}")
            : from delivery in deliveries
              from p in delivery.Providers
              where p.Accepted is not null && (p.IsAccepted || p.RetriedAt >= start)
              select $"{delivery.DeliveryId}/{p.Provider}/{p.Accepted}";
        var id = AssuranceNames.Fingerprint(
            "gordackworker-",
            [
                $"{start.UtcTicks}",
                $"{command.IntervalMinutes}",
                command.DryRun ? "dry" : "live",
                $"{command.Enabled}",
                renewedAfter ?? "",
                .. decisions.Order(StringComparer.Ordinal),
            ]
        );
        return new(
            AssuranceNames.Schema(AssuranceNames.WorkerRun),
            AssuranceNames.Product,
            id,
            now,
            command.Request.GeneratedBy,
            command.Enabled ? "completed" : "skipped",
            command.DryRun,
            new(command.IntervalMinutes, start, start.AddMinutes(command.IntervalMinutes), command.Enabled, command.Cadence)
            {
                RenewedAfter = renewedAfter,
            },
            new(1, plan.RetryableCount, plan.WaitingCount, plan.SuppressedCount, selected.Length, pending, actions.Length),
            plan,
            selected,
            actions,
            ["one-run-for-each-window-and-set-of-decisions", "dry-runs-send-nothing", "live-retries-need-an-accepted-acknowledgement"]
        );
    }

    /// <summary>Start of the window that a moment lies in.</summary>
    public static DateTimeOffset WindowStart(int intervalMinutes, DateTimeOffset now)
    {
        var midnight = new DateTimeOffset(now.UtcDateTime.Date, TimeSpan.Zero);
        return midnight.AddMinutes((int)(now - midnight).TotalMinutes / intervalMinutes * intervalMinutes);
    }

    /// <summary>An entry of <c>retry_results</c> for a decision that led to no delivery.</summary>
    /// <param name="reason">dry_run, approval_pending, audit_package_not_found or connector_config_not_configured.</param>
    public static JsonObject Skipped(RetryDecision decision, string reason) => Result(decision, null, null, null, null, reason);

    /// <summary>An entry of <c>retry_results</c>.</summary>
    public static JsonObject Result(
        RetryDecision? decision,
        JsonNode? plan,
        JsonNode? planRow,
        JsonNode? delivery,
        JsonNode? deliveryRow,
        string? skipped
    ) =>
        new()
        {
            ["decision"] = decision is null ? null : AssuranceJson.Node(decision),
            ["delivery_plan"] = plan,
            ["plan_metadata"] = planRow,
            ["delivery"] = delivery,
            ["delivery_metadata"] = deliveryRow,
            ["skipped"] = skipped,
        };
}
