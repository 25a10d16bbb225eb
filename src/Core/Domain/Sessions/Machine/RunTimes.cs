using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Calculates the total timeout of a step execution.</summary>
internal static class RunTimes
{
    /// <summary>The number of parallel processes per step that every worker supports.</summary>
    private const int MostAtOnce = 64;

    /// <summary>Extra time per host for connecting and for terminating the command.</summary>
    private const int HostSlackSeconds = 20;

    private static readonly TimeSpan Most = TimeSpan.FromHours(24);

    /// <summary>Returns the command's timeout. For a rollout, returns the total for all batches of hosts, capped at 24 hours.</summary>
    public static TimeSpan Longest(PlannedStep step, int timeoutSeconds)
    {
        if (step.Rollout is not { } rollout || step.Hosts.IsDefaultOrEmpty) return TimeSpan.FromSeconds(timeoutSeconds);
        var atOnce = Math.Clamp(rollout.AtOnce, 1, MostAtOnce);
        var rounds = ((step.Hosts.Length + atOnce - 1) / atOnce) + ((rollout.Canary + atOnce - 1) / atOnce);
        var all = TimeSpan.FromSeconds((double)rounds * (timeoutSeconds + HostSlackSeconds));
        return all < Most ? all : Most;
    }
}
