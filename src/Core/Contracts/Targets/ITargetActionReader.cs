using Cavra.Actors.Identity;

namespace Cavra.Actors.Targets;

/// <summary>Reads the past actions that are charged to action budgets, for use in previews.</summary>
public interface ITargetActionReader
{
    /// <summary>
    /// Returns the actions on the given targets since the given time, oldest first. Returns at most the newest 1,000 actions per target.
    /// </summary>
    Task<ImmutableArray<TargetAction>> GetActionsSinceAsync(
        TenantId tenant,
        ImmutableArray<string> targets,
        DateTimeOffset since,
        CancellationToken cancellationToken
    );
}
