using Cavra.Actors.Identity;

namespace Cavra.Actors.Targets;

/// <summary>Reads counted actions, for the preview.</summary>
public interface ITargetActions
{
    /// <summary>Actions on some targets of a tenant since an instant, oldest first, at most 1,000 per target (the newest).</summary>
    Task<ImmutableArray<TargetAction>> Since(
        TenantId tenant,
        ImmutableArray<string> targets,
        DateTimeOffset since,
        CancellationToken cancellationToken
    );
}
