using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Determines where a run stands in relation to its <see cref="RunWindow"/>.</summary>
internal static class WindowRules
{
    private static readonly RuleHit ResultsChanged =
        new("window.changed", "The checks and previews were repeated at the start time, and their results differ from what was approved.");

    /// <summary>Returns the run's window until the run has started, and then null.</summary>
    public static RunWindow? FindPendingWindow(Session session)
    {
        if (session is not { Origin.Window: { } window, Ended: false }) return null;
        var held = RunWindowRule.ListHeldSteps(session.Plan).Select(step => session.Steps[step.Number - 1]).ToList();
        if (held.Exists(step => step.Dispatched)) return null;

        // A run that has nothing to change starts with its first read.
        var onlyReads = held.TrueForAll(step => step.State == StepState.Skipped);
        return onlyReads && session.Steps.Any(step => step.StartedAt >= window.StartAt) ? null : window;
    }

    /// <summary>The wall clock counts too, because the steady clock lags after a machine was suspended.</summary>
    public static bool IsMissed(Session session, DecisionContext context) =>
        session.Run is null && FindPendingWindow(session) is { } window && (context.Now >= window.StartBy || context.WallClockTime >= window.StartBy);

    /// <summary>Returns the start time while the run is queued for it, or null.</summary>
    public static DateTimeOffset? GetScheduledTime(Session session) =>
        session.Origin?.Window is { } window && session.Placement.NextTryAt == window.StartAt ? window.StartAt : null;

    /// <summary>Tells approvers about the window as a rule, which clients of every release show.</summary>
    public static ImmutableArray<RuleHit> AddToApprovalRules(Session session, ImmutableArray<RuleHit> rules)
    {
        if (FindPendingWindow(session) is not { } window) return rules;
        List<RuleHit> added = [new("window.start", $"The run starts {window.Describe()}. Its checks and previews can also run before that.")];
        if (RunWindowRule.DescribeLaterWait(session.Plan) is { } warning) added.Add(new("window.later-wait", warning));
        if (session.LastAt >= window.StartAt && session.Steps.Any(step => HasOutdatedApproval(session, step))) added.Insert(0, ResultsChanged);
        return [.. added.Union(rules)];
    }

    private static bool HasOutdatedApproval(Session session, StepProgress step) =>
        step is { IsFilled: true, Dispatched: false }
        && session.IsStepApproved(step.Number, step.Attempt - 1)
        && !session.IsStepApproved(step.Number, step.Attempt);
}
