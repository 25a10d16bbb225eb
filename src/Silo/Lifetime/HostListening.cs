namespace Cavra.Actors.Silo.Lifetime;

/// <summary>
/// Signals that this server is listening. Until then workers cannot connect, so a missing heartbeat does not mean that a worker is lost.
/// </summary>
public sealed class HostListening
{
    private readonly TaskCompletionSource _since = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the server starts listening.</summary>
    public Task Since => _since.Task;

    public void Begin() => _since.TrySetResult();
}
