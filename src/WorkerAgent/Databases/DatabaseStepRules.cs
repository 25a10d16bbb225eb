using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>The rules for database steps that apply before or after <see cref="DatabaseChangeHandler"/> runs.</summary>
internal static class DatabaseStepRules
{
    /// <summary>Returns the hosts that a database step logs in to for its tunnel, or null if it has no tunnel.</summary>
    internal static ImmutableArray<PlannedHost>? FindTunnelHosts(PlannedStep step)
    {
        if (step.Database?.Jump is not { } jump)
            return null;
        return [jump];
    }

    /// <summary>Returns the command that a database previews: the step's own SQL, whose parameters can come from earlier steps.</summary>
    internal static StepCommand? FindPreviewCommand(StepExecution step)
    {
        if (step.Planned?.Database is null)
            return null;
        return step.Command;
    }

    /// <summary>Returns whether a database step ended before it ran, and so changed nothing.</summary>
    internal static bool IsUnchanged(PlannedStep? step, StepExecutionResult result) =>
        step?.Database is not null && result.Outcome == StepOutcome.NotRun;
}
