using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Builds the read-model rows that a turn changes, by comparing the session state before and after the turn.</summary>
internal static class SessionRowBuilder
{
    /// <summary>Builds the session's row. The static columns are included only for a new session.</summary>
    public static SessionRow BuildSessionRow(Session? before, Session after, DateTimeOffset now) => new()
    {
        State = after.State,
        Reason = after.Reason,
        WorkerId = SessionViewBuilder.GetDisplayedWorker(after),
        TransportChannel = after.Placement.HasWorker ? after.Placement.Transport : after.Former?.Placement.Transport,
        CurrentStep = after.CurrentStep,
        AssignmentRetryCount = after.AssignmentRetries,
        StartedAt = after.StartedAt,
        CompletedAt = after.CompletedAt,
        UpdatedAt = now,
        DeadlineAt = DeadlineRules.GetNextDeadline(after)?.At,
        ScheduledFor = WindowRules.GetScheduledTime(after),
        Outcome = RunRecapBuilder.FindOutcome(after)?.Outcome,
        Headline = RunRecapBuilder.FindListHeadline(after),
        Static = before is null ? BuildStaticRow(after) : null,
    };

    /// <summary>Builds rows for the steps that changed. For a new session, builds rows for all steps, including their plan data.</summary>
    public static ImmutableArray<StepRow> BuildChangedStepRows(Session? before, Session after)
    {
        if (before is not null && before.Steps == after.Steps) return [];
        var rows = ImmutableArray.CreateBuilder<StepRow>();
        for (var index = 0; index < after.Steps.Length; index++)
        {
            if (before is not null && ReferenceEquals(before.Steps[index], after.Steps[index])) continue;
            rows.Add(BuildStepRow(after.Steps[index], before is null ? after.Plan.Steps[index] : null));
        }

        return rows.DrainToImmutable();
    }

    /// <summary>Builds rows for the hosts on which a step started, finished or was rolled back.</summary>
    public static ImmutableArray<HostRow> BuildChangedHostRows(Session? before, Session after, DateTimeOffset now)
    {
        if (before is null || before.Steps == after.Steps) return [];
        var rows = ImmutableArray.CreateBuilder<HostRow>();
        for (var index = 0; index < after.Steps.Length; index++)
        {
            var (previousHosts, step) = (before.Steps[index].Hosts, after.Steps[index]);
            if (ReferenceEquals(previousHosts, step.Hosts)) continue;
            var isRead = !after.Plan.Steps[index].IsChange;
            foreach (var (name, host) in step.Hosts.Where(h => h.Value.State is not (StepState.Pending or StepState.Skipped)))
                if (!ReferenceEquals(previousHosts.GetValueOrDefault(name), host)) rows.Add(new(step.Number, step.Attempt, now, host, isRead));
        }

        return rows.DrainToImmutable();
    }

    /// <summary>Builds rows for the assignments that were created, became active or ended.</summary>
    public static ImmutableArray<AssignmentRow> BuildChangedAssignmentRows(Session? before, Session after, DateTimeOffset now)
    {
        var previous = before?.Placement;
        var current = after.Placement;
        ImmutableArray<AssignmentRow> rows = [];
        if (
            previous is { HasWorker: true }
            && previous.Assignment != current.Assignment
            && after.Former is { } former
            && former.Placement.Assignment == previous.Assignment
        )
            rows = rows.Add(BuildAssignmentRow(former.Placement, former.Failure is null ? "released" : "failed", former.Failure, now));
        if (current.HasWorker && (previous is null || previous.Kind != current.Kind || previous.Assignment != current.Assignment))
            rows = rows.Add(BuildAssignmentRow(current, current.Kind == PlacementKind.Held ? "active" : "assigned", null, now));
        return rows;
    }

    private static AssignmentRow BuildAssignmentRow(Placement placement, string status, string? failure, DateTimeOffset now) => new()
    {
        AssignmentId = placement.Assignment!.Value,
        WorkerId = placement.Worker!.Value,
        Attempt = placement.Fence,
        Status = status,
        AssignedAt = placement.Since,
        AckedAt = placement.HeldAt,
        ReleasedAt = status is "released" or "failed" ? now : null,
        FailureReason = failure,
    };

    /// <summary>Builds a step's row from its progress.</summary>
    /// <param name="planned">The planned step. Pass it only for a new row.</param>
    public static StepRow BuildStepRow(StepProgress step, PlannedStep? planned = null) => new()
    {
        StepNumber = step.Number,
        State = step.State,
        Reason = step.Reason,
        Outcome = step.Outcome,
        Attempt = SessionViewBuilder.GetDisplayedAttempt(step),
        ExitCode = step.ExitCode,
        ExecutionMs = step.ExecutionMs,
        StartedAt = step.StartedAt,
        CompletedAt = step.CompletedAt,
        CredentialsUsed = step.CredentialsUsed,
        Values = step.Values,
        Planned = planned,
    };

    private static SessionStaticRow BuildStaticRow(Session session) => new()
    {
        TicketId = session.TicketId,
        RunbookId = session.Plan.RunbookId,
        RunbookVersion = session.Plan.RunbookVersion,
        RunbookDigest = session.Plan.RunbookDigest,
        PlanDigest = session.Plan.Digest,
        ValidationMode = session.Plan.ValidationMode,
        Environment = session.Plan.Environment,
        EnvironmentProfile = session.Plan.EnvironmentProfile,
        SandboxProfile = session.Plan.SandboxProfile,
        IdempotencyKey = session.IdempotencyKey,
        RequestedBy = session.RequestedBy,
        Origin = session.Origin,
        ParentId = session.ParentId,
        CreatedAt = session.CreatedAt,
    };
}
