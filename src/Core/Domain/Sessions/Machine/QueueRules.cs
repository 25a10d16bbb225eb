using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Rules for a queue that runs host by host. Each host's lines behave as if they had been typed there alone.</summary>
internal static class QueueRules
{
    /// <summary>Lists the lines of the step's host. For a step outside such a queue, lists the whole plan.</summary>
    public static ImmutableArray<PlannedStep> ListOwnSteps(SessionPlan plan, PlannedStep step) =>
        step.QueueHost is null ? plan.Steps : plan.Steps.Slice(step.Number - step.LineNumber, CountLines(plan));

    /// <summary>Returns whether the run has reached the step's host, and no later one. That is true for any step outside such a queue.</summary>
    public static bool IsOnLatestHost(Session session, PlannedStep step)
    {
        if (step.QueueHost is null)
            return true;
        var start = step.Number - step.LineNumber;
        return HasRun(start) && !HasRun(start + CountLines(session.Plan));

        bool HasRun(int index) => session.Plan.Steps.ElementAtOrDefault(index)?.QueueHost is not null && session.Steps[index].Outcome is not null;
    }

    private static int CountLines(SessionPlan plan) => plan.Rounds[0].Last;
}
