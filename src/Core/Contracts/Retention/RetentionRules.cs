using Cavra.Actors.Sessions;

namespace Cavra.Actors.Retention;

/// <summary>
/// Specifies when the data of finished sessions is deleted. Sessions in an environment that is not listed are retained indefinitely.
/// </summary>
public sealed record RetentionRules
{
    /// <summary>How long step output is retained after a session finishes, per environment.</summary>
    public ImmutableSortedDictionary<TargetEnvironment, TimeSpan> Output { get; init; } =
        ImmutableSortedDictionary<TargetEnvironment, TimeSpan>.Empty;

    /// <summary>How long events are retained after a session finishes, per environment.</summary>
    public ImmutableSortedDictionary<TargetEnvironment, TimeSpan> Events { get; init; } =
        ImmutableSortedDictionary<TargetEnvironment, TimeSpan>.Empty;

    /// <summary>The interval between retention sweeps.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Whether any environment has a retention period.</summary>
    public bool IsEnabled => Output.Count + Events.Count > 0;

    /// <summary>
    /// Returns how long after finishing a session is archived, which is the shorter of the two retention periods. Returns null if neither
    /// period is set.
    /// </summary>
    public TimeSpan? GetArchiveDelay(TargetEnvironment environment)
    {
        var (hasOutput, hasEvents) = (Output.TryGetValue(environment, out var output), Events.TryGetValue(environment, out var events));
        if (hasOutput && hasEvents) return output < events ? output : events;
        return hasOutput ? output : hasEvents ? events : null;
    }
}
