using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>How long a run may take.</summary>
internal static class RunTimes
{
    /// <summary>Processes that a worker has for one step at the same time, at least.</summary>
    private const int MostAtOnce = 64;

    /// <summary>Connecting and being ended on a host, beyond the command's own time.</summary>
    private const int HostSlackSeconds = 20;

    private static readonly TimeSpan Most = TimeSpan.FromHours(24);

    /// <summary>The time limit of one command, or of as many rounds as its hosts need; at most a day.</summary>
    public static TimeSpan Longest(PlannedStep step, int timeoutSeconds)
    {
        if (step.Rollout is not { } rollout || step.Hosts.IsDefaultOrEmpty) return TimeSpan.FromSeconds(timeoutSeconds);
        var atOnce = Math.Clamp(rollout.AtOnce, 1, MostAtOnce);
        var rounds = ((step.Hosts.Length + atOnce - 1) / atOnce) + ((rollout.Canary + atOnce - 1) / atOnce);
        var all = TimeSpan.FromSeconds((double)rounds * (timeoutSeconds + HostSlackSeconds));
        return all < Most ? all : Most;
    }
}
