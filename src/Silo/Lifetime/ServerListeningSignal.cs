namespace Cavra.Actors.Silo.Lifetime;

/// <summary>
/// Signals that this server is listening. Until then workers cannot connect, so a missing heartbeat does not mean that a worker is lost.
/// </summary>
public sealed class ServerListeningSignal
{
    private readonly TaskCompletionSource _listening = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the server starts listening.</summary>
    public Task WhenListening => _listening.Task;

    public void MarkListening() => _listening.TrySetResult();
}
