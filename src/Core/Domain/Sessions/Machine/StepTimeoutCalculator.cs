using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Calculates the total timeout of a step execution.</summary>
internal static class StepTimeoutCalculator
{
    /// <summary>The number of parallel processes per step that every worker supports.</summary>
    private const int MaxAssumedParallelism = 64;

    /// <summary>Extra time per host for connecting and for terminating the command.</summary>
    private const int HostOverheadSeconds = 20;

    /// <summary>Covers the repetitions of a failed health request, and a last wait for containers.</summary>
    private const int HealthCheckSeconds = 360;

    private const int RepeatedPreviewSeconds = 180;

    private static readonly TimeSpan MaxRolloutDuration = TimeSpan.FromHours(24);

    /// <summary>Returns the command's timeout. For a rollout, returns the total for all batches of hosts, capped at 24 hours.</summary>
    public static TimeSpan GetMaxDuration(PlannedStep step, bool isRollback)
    {
        var timeoutSeconds = GetTimeoutSeconds(step, isRollback) + GuardRules.GetExtraSeconds(step, isRollback) + StepGrace.GetSeconds(step);
        if (step.Rollout is not { } rollout)
            return TimeSpan.FromSeconds(timeoutSeconds);
        var parallelism = Math.Clamp(rollout.AtOnce, 1, MaxAssumedParallelism);
        var rounds = ((step.Hosts.Length + parallelism - 1) / parallelism) + ((rollout.Canary + parallelism - 1) / parallelism);
        var total = TimeSpan.FromSeconds((double)rounds * (timeoutSeconds + HostOverheadSeconds));
        return total < MaxRolloutDuration ? total : MaxRolloutDuration;
    }

    /// <summary>Returns how long the running command may take to stop.</summary>
    public static TimeSpan GetStopTimeout(Session session, SessionOptions options) =>
        options.StopTimeout + TimeSpan.FromSeconds(session.Run is { } run ? StepGrace.GetSeconds(session.Plan.Steps[run.Key.Step - 1]) : 0);

    private static int GetTimeoutSeconds(PlannedStep step, bool isRollback)
    {
        var seconds = isRollback ? step.Rollback!.TimeoutSeconds : step.TimeoutSeconds;
        if (!isRollback && step.OnUnhealthy is not null)
            seconds += HealthCheckSeconds;
        // The repeated preview must not use up the time of the command.
        if (!isRollback && PreviewFold.BindsSingleTarget(step))
            seconds += Math.Min(step.TimeoutSeconds, RepeatedPreviewSeconds);
        var isRestore = isRollback ? step.Rollback!.Automatic : step.Undo is not null;
        return HostChangeSteps.ExtendTimeout(step, seconds, isRestore);
    }
}
