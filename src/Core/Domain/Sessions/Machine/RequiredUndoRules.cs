using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Rules for a step that may run only with its automatic rollback, if a host reports before the approval that it cannot save it.</summary>
internal static class RequiredUndoRules
{
    private const string RuleId = "undo.required";

    /// <summary>Returns why the step fails before its approval, or null.</summary>
    public static string? FindRefusal(Session session, PlannedStep step)
    {
        if (FindObstacle(session, step) is not { } obstacle || MayNotMatter(session, step))
            return null;
        return $"the step needs its automatic rollback, which is impossible on {obstacle.TrimEnd('.')}. "
            + "Remove that cause, write a `rollback` command, or set `irreversible: true`";
    }

    /// <summary>Returns the warning for a step that was not refused, or null.</summary>
    public static RuleHit? FindApprovalRule(Session session, PlannedStep step) => FindObstacle(session, step) is { } obstacle
        ? new(RuleId, $"`{step.Name}` will fail without starting, unless a host can save it by then. Now that is impossible on {obstacle}.")
        : null;

    private static string? FindObstacle(Session session, PlannedStep step) =>
        step is { Rollback.Automatic: true, HostChange.IsUndoOptional: false }
            ? RefusedUndoRules.DescribeObstacle(session.Steps[step.Number - 1].Inspection)
            : null;

    /// <summary>Returns whether the step may be skipped or fail, or an earlier one may remove the obstacle. Saved changes free no space.</summary>
    private static bool MayNotMatter(Session session, PlannedStep step)
    {
        if (step is { Template.When: not null } or { Loop: not null } or { IsCleanup: true })
            return true;
        if (step is { OnFailure: OnFailure.Continue } or { Rollout.StopAfter: not 1 })
            return true;
        return session.Plan.Steps.Take(step.Number - 1)
            .Where(earlier => earlier.Omitted is null && session.Steps[earlier.Number - 1].IsAhead)
            .Where(earlier => earlier.IsChange || earlier.Ask is not null)
            .Any(earlier => earlier is not { SavesChanges: true, HostChange.IsPartial: false });
    }
}
