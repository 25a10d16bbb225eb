using System.Runtime.InteropServices;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>Listens for SIGTERM and SIGINT, and exposes the first and second signal separately.</summary>
public sealed class ShutdownSignalListener : IDisposable
{
    private readonly TaskCompletionSource _firstSignal = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _secondSignal = new();
    private readonly PosixSignalRegistration[] _registrations;

    /// <summary>Registers the signal handlers.</summary>
    public ShutdownSignalListener() =>
        _registrations = [PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal),
            PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal)];

    /// <summary>Completes when the first shutdown signal arrives.</summary>
    public Task FirstSignal => _firstSignal.Task;

    /// <summary>Canceled when a second shutdown signal arrives.</summary>
    public CancellationToken SecondSignal => _secondSignal.Token;

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var registration in _registrations)
            registration.Dispose();
        _secondSignal.Dispose();
    }

    private void OnSignal(PosixSignalContext context)
    {
        context.Cancel = true;
        if (!_firstSignal.TrySetResult())
            _secondSignal.Cancel();
    }
}
