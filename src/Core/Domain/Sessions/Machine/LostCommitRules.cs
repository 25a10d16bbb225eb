using Cavra.Actors.Domain.Sessions.Events;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Determines what a run may have done in commits that the database lost (docs/adr/0046).</summary>
internal static class LostCommitRules
{
    private const int SkippedFences = 100;
    private const int FencesPerSecond = 10;

    /// <summary>Returns whether the run has a change or rollback that it could have run by now.</summary>
    public static bool CanRepeatChange(SessionTurn turn)
    {
        var session = turn.Session;
        if (session.Plan.RequestedGrant is not null || WindowRules.FindPendingWindow(session)?.StartAt > turn.Now) return false;
        return session.Plan.Steps.Any(step => step.Rollback is not null || IsChange(turn, step.Number));
    }

    public static bool IsChange(SessionTurn turn, int number) =>
        turn.Session.Plan.Steps.ElementAtOrDefault(number - 1) is { Ask: null, Omitted: null, IsProvenReadOnly: false }
        && RunChangeAnalyzer.CanMakeChanges(turn, number);

    public static string DescribeDoubt(SessionTurn turn)
    {
        var session = turn.Session;
        var first = session.Steps.Skip(session.Cursor - 1).FirstOrDefault(step => IsChange(turn, step.Number));
        var work = first is null || session.Rollback is not null ? "its rollback" : $"step {first.Number} and whatever follows it";
        return $"the database may have lost this run's latest events, so {work} may already have run. Check its targets before you continue";
    }

    /// <summary>
    /// Workers remember the assignments of the lost period, so their IDs are not used again. That period can contain an earlier skip from the
    /// same fence, so the result also grows with the run's age.
    /// </summary>
    public static int SkipLostFences(int fence, TimeSpan age) =>
        Math.Max(fence, (int)Math.Min(age.TotalSeconds * FencesPerSecond, int.MaxValue / 2)) + SkippedFences;

    public static Session ApplyNoticed(Session session, SessionDirective e) => session with
    {
        RestoreId = e.RestoreId ?? session.RestoreId,
        Fence = SkipLostFences(session.Fence, e.OccurredAt - session.CreatedAt),
        IsReconciling = session.Run is not null,
        Run = session.Run is { } run ? run with { MustNotStart = e.AfterStep } : null,
    };

    /// <summary>Also sets the reason and detail, because the run may have been paused already.</summary>
    public static Session ApplyPaused(Session session, SessionPaused e) => session with
    {
        IsReconciling = true,
        Steps = [.. session.Steps.Select(step => step.Number < session.Cursor ? step : step with { MayHaveRunUnrecorded = true })],
        SpentApprovals = [.. session.Approvals.Select(approval => approval.Id)],
        Reason = e.Reason,
        Detail = e.Detail,
    };
}
