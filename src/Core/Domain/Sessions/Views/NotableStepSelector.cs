using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>
/// Selects the steps that the brief form of a large run lists. Clients search the steps to find the failure, the open question, the start
/// time and the available actions, so the selection contains the step that each of those searches would find in the full form.
/// </summary>
internal static class NotableStepSelector
{
    /// <summary>A run with at most this many steps lists all of them.</summary>
    private const int MaxUnfilteredSteps = 12;
    private const int MaxFailedSteps = 5;
    private const int MaxUpcomingSteps = 2;

    /// <summary>Returns the step numbers in ascending order.</summary>
    public static ImmutableSortedSet<int> SelectSteps(Session session, ImmutableArray<DirectiveView> directives)
    {
        var steps = session.Steps;
        if (steps.Length <= MaxUnfilteredSteps) return [.. steps.Select(s => s.Number)];
        var current = session.CurrentStep ?? 1;
        StepProgress?[] single =
        [
            steps[0],
            steps[current - 1],
            steps[^1],
            steps.FirstOrDefault(s => s.StartedAt is not null),
            steps.FirstOrDefault(s => s.State == StepState.Running),
            steps.LastOrDefault(s => !s.IsAhead),
            steps.FirstOrDefault(s => s.RollbackState is StepState.Pending or StepState.Running),
            steps.FirstOrDefault(s => s.RollbackState == StepState.Failed),
            steps.FirstOrDefault(s => s.State != StepState.Skipped && session.Plan.Steps[s.Number - 1].Irreversible),
            steps.LastOrDefault(s => CanRollBack(session.Plan.Steps[s.Number - 1], s)),
        ];
        return
        [
            .. single.OfType<StepProgress>().Select(s => s.Number),
            .. steps.Where(s => s.IsAhead && s.Number >= current).Take(MaxUpcomingSteps).Select(s => s.Number),
            .. steps.Where(HasFailed).TakeLast(MaxFailedSteps).Select(s => s.Number),
            .. (directives.IsDefault ? [] : directives).SelectMany(d => d.Steps.Take(1)),
            .. SelectApprovalSteps(session),
        ];
    }

    /// <summary>Returns whether the step failed, even if it was rolled back afterwards.</summary>
    public static bool HasFailed(StepProgress step) =>
        step.State == StepState.Failed || step is { State: StepState.RolledBack, Outcome: StepOutcome.Failed or StepOutcome.Unknown };

    private static bool CanRollBack(PlannedStep planned, StepProgress step) => planned.Rollback is { } rollback
        && (rollback.Ask is null
            ? step is { StartedAt: not null, State: StepState.Succeeded or StepState.Failed }
            : step.State == StepState.Succeeded);

    // An approver must see every warning that applies to any covered step, so include one step for each kind of warning.
    private static IEnumerable<int> SelectApprovalSteps(Session session)
    {
        if (session.OpenApproval is not { } open) return [];
        Func<PlannedStep, bool>[] conditions = [_ => true, s => s.Critical, s => s.Destructive, s => s.Irreversible];
        return conditions.SelectMany(condition => open.Request.StepNumbers.Where(number => condition(session.Plan.Steps[number - 1])).Take(1));
    }
}
