using Cavra.Actors.Wire;

namespace Cavra.Actors.Operations;

/// <summary>Keeps restored tokens and accounts from working until root confirms them. They may have been revoked after the backup.</summary>
public interface IRestoreHold
{
    /// <summary>Returns the refusal while a restore waits for its confirmation, and otherwise null.</summary>
    ValueTask<Refusal?> CheckAsync(CancellationToken cancellationToken);
}
