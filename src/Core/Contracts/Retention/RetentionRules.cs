using Cavra.Actors.Sessions;

namespace Cavra.Actors.Retention;

/// <summary>What of ended sessions is removed, and when. An environment that is not named is kept for ever.</summary>
public sealed record RetentionRules
{
    /// <summary>How long after the end of a session what its steps printed is kept.</summary>
    public ImmutableSortedDictionary<TargetEnvironment, TimeSpan> Output { get; init; } =
        ImmutableSortedDictionary<TargetEnvironment, TimeSpan>.Empty;

    /// <summary>How long all its events are kept.</summary>
    public ImmutableSortedDictionary<TargetEnvironment, TimeSpan> Events { get; init; } =
        ImmutableSortedDictionary<TargetEnvironment, TimeSpan>.Empty;

    /// <summary>How often old sessions are looked for.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Whether anything is ever removed.</summary>
    public bool IsOn => Output.Count + Events.Count > 0;

    /// <summary>When a session of an environment is archived: before the first of it is removed. Null for never.</summary>
    public TimeSpan? ArchiveAfter(TargetEnvironment environment)
    {
        var (hasOutput, hasEvents) = (Output.TryGetValue(environment, out var output), Events.TryGetValue(environment, out var events));
        if (hasOutput && hasEvents) return output < events ? output : events;
        return hasOutput ? output : hasEvents ? events : null;
    }
}
