using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Cavra.Actors.Assurance;

/// <summary>One run of the audit retry worker.</summary>
/// <param name="Status"><c>completed</c>, <c>skipped</c> (the schedule is disabled) or <c>failed</c>.</param>
/// <param name="SelectedRetries">The deliveries that were retried, or that would have been retried in a dry run.</param>
public sealed record WorkerRun(
    string SchemaVersion,
    string Product,
    string RunId,
    DateTimeOffset GeneratedAt,
    string GeneratedBy,
    string Status,
    bool DryRun,
    RunSchedule Schedule,
    WorkerRunSummary Summary,
    RetryPlan RetryPlan,
    ImmutableArray<RetryDecision> SelectedRetries,
    ImmutableArray<FollowUpAction> FollowUpActions,
    ImmutableArray<string> Controls);

/// <summary>The schedule window that a run of the retry worker belongs to.</summary>
public sealed record RunSchedule(int IntervalMinutes, DateTimeOffset WindowStart, DateTimeOffset WindowEnd, bool Enabled, string Cadence)
{
    /// <summary>The ID of the last run that failed or after which the schedule was enabled or disabled; null if there is none.</summary>
    public string? RenewedAfter { get; init; }
}

/// <summary>Summary counts for a run of the retry worker.</summary>
public sealed record WorkerRunSummary(
    int RetryPlanCount,
    int RetryableCount,
    int WaitingRetryCount,
    int SuppressedRetryCount,
    int SelectedRetryCount,
    int ApprovalPendingCount,
    int FollowUpActionCount
);

/// <summary>An action that a user may need to take on a retry decision.</summary>
/// <param name="ApprovalState"><c>not_required</c> (dry run), <c>accepted</c> or <c>pending</c>.</param>
public sealed record FollowUpAction(string Action, string Provider, string AuditId, string DeliveryId, string Reason, string ApprovalState)
{
    /// <summary>The acknowledgement that allowed the retry; null if none was required or given.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AcknowledgementId { get; init; }

    /// <summary>The signed-in user who accepted the retry.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AcknowledgedBy { get; init; }
}

/// <summary>Selects the deliveries for a run of the retry worker and computes the ID that deduplicates runs. All methods are pure.</summary>
public static class RetryWorkerPlanner
{
    /// <summary>The maximum interval is one day because windows restart at midnight UTC.</summary>
    public const int MaxIntervalMinutes = 24 * 60;

    /// <summary>Builds a run by selecting the deliveries to retry.</summary>
    /// <param name="deliveries">The failing deliveries and those retried since the window started.</param>
    /// <param name="plan">The retry decisions for those deliveries.</param>
    /// <param name="lastRun">The most recent run, or null if there is none.</param>
    /// <param name="isRenewal">Whether the run needs a new ID, because the run with its usual ID left accepted retries unsent.</param>
    public static WorkerRun PlanRun(
        RunAuditWorker command,
        RetryPlan plan,
        ImmutableArray<AuditDeliveryState> deliveries,
        DateTimeOffset now,
        WorkerRun? lastRun = null,
        bool isRenewal = false
    )
    {
        // Force a new run ID after a failure or after the schedule is toggled. Otherwise the earlier run would be replayed, and a
        // re-enabled schedule would stay disabled.
        var needsNewRunId = lastRun is not null && (isRenewal || lastRun.Status == "failed" || lastRun.Schedule.Enabled != command.Enabled);
        var renewedAfter = needsNewRunId ? lastRun!.RunId : lastRun?.Schedule.RenewedAfter;
        var windowStart = GetWindowStart(command.IntervalMinutes, now);
        var retryable = plan.RetryDecisions.Where(d => d.Action == "retry").ToImmutableArray();
        ProviderProgress? FindAcceptedProgress(RetryDecision d) =>
            deliveries.Where(s => s.DeliveryId == d.DeliveryId).Select(s => s.FindProviderProgress(d.Provider))
                .FirstOrDefault(p => p is { IsAccepted: true });
        bool IsRetryAccepted(RetryDecision d) => FindAcceptedProgress(d) is not null;
        ImmutableArray<RetryDecision> selected = !command.Enabled
            ? []
            : [.. retryable.Where(d => command.DryRun || IsRetryAccepted(d)).Take(command.MaxRetries)];
        string GetApprovalState(RetryDecision d) =>
            command.DryRun ? "not_required"
            : IsRetryAccepted(d) ? "accepted"
            : "pending";
        FollowUpAction CreateFollowUpAction(RetryDecision d)
        {
            var acceptance = command.DryRun ? null : FindAcceptedProgress(d)?.AcceptedBy;
            return new(d.Action, d.Provider, d.AuditId, d.DeliveryId, d.Reason, GetApprovalState(d))
            {
                AcknowledgementId = acceptance?.AcknowledgementId,
                AcknowledgedBy = acceptance?.Subject,
            };
        }

        ImmutableArray<FollowUpAction> actions = [.. plan.RetryDecisions.Select(CreateFollowUpAction)];
        var pending = command.DryRun ? 0 : retryable.Count(d => !IsRetryAccepted(d));
        return new(
            AssuranceNames.GetSchemaVersion(AssuranceNames.WorkerRun),
            AssuranceNames.Product,
            ComputeRunId(command, deliveries, selected, windowStart, renewedAfter),
            now,
            command.Request.GeneratedBy,
            command.Enabled ? "completed" : "skipped",
            command.DryRun,
            new(command.IntervalMinutes, windowStart, windowStart.AddMinutes(command.IntervalMinutes), command.Enabled, command.Cadence)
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

    private static string ComputeRunId(
        RunAuditWorker command,
        ImmutableArray<AuditDeliveryState> deliveries,
        ImmutableArray<RetryDecision> selected,
        DateTimeOffset windowStart,
        string? renewedAfter
    )
    {
        // For a live run, include accepted retries even after they were performed, so that a repeated request produces the same run ID.
        var decisions = !command.Enabled ? [] : command.DryRun
            ? selected.Select(d => $"{d.DeliveryId}/{d.Provider}/{d.RetryCount}")
            : from delivery in deliveries
              from p in delivery.Providers
              where p.Accepted is not null && (p.IsAccepted || p.RetriedAt >= windowStart)
              select $"{delivery.DeliveryId}/{p.Provider}/{p.Accepted}";
        return AssuranceNames.CreateDeterministicId(
            "gordackworker-",
            [
                $"{windowStart.UtcTicks}",
                $"{command.IntervalMinutes}",
                command.DryRun ? "dry" : "live",
                $"{command.Enabled}",
                renewedAfter ?? "",
                .. decisions.Order(StringComparer.Ordinal),
            ]
        );
    }

    /// <summary>Returns the start of the schedule window that contains the given time.</summary>
    public static DateTimeOffset GetWindowStart(int intervalMinutes, DateTimeOffset now)
    {
        var midnight = new DateTimeOffset(now.UtcDateTime.Date, TimeSpan.Zero);
        return midnight.AddMinutes((int)(now - midnight).TotalMinutes / intervalMinutes * intervalMinutes);
    }

    /// <summary>Creates a <c>retry_results</c> entry for a decision that did not result in a delivery.</summary>
    /// <param name="reason">
    /// <c>dry_run</c>, <c>approval_pending</c>, <c>audit_package_not_found</c> or <c>connector_config_not_configured</c>.
    /// </param>
    public static JsonObject CreateSkippedResult(RetryDecision decision, string reason) =>
        CreateRetryResult(decision, null, null, null, null, reason);

    /// <summary>Creates a <c>retry_results</c> entry.</summary>
    public static JsonObject CreateRetryResult(
        RetryDecision? decision,
        JsonNode? plan,
        JsonNode? planRow,
        JsonNode? delivery,
        JsonNode? deliveryRow,
        string? skipReason
    ) =>
        new()
        {
            ["decision"] = decision is null ? null : AssuranceJsonSerializer.SerializeToNode(decision),
            ["delivery_plan"] = plan,
            ["plan_metadata"] = planRow,
            ["delivery"] = delivery,
            ["delivery_metadata"] = deliveryRow,
            ["skipped"] = skipReason,
        };
}
