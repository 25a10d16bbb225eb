using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>Keeps a stopped step's output and artifacts flowing while its command saves its state.</summary>
internal sealed class GracePeriod : IDisposable
{
    /// <summary>The time for artifacts after the command has been killed. The server waits 30 seconds for the result.</summary>
    private static readonly TimeSpan UploadTime = TimeSpan.FromSeconds(20);

    private readonly CancellationTokenSource? _source;
    private readonly CancellationTokenRegistration _registration;
    private readonly CancellationTokenRegistration _killRegistration;

    internal GracePeriod(StepExecution step, TimeProvider time, CancellationToken stopRequest)
    {
        Ended = stopRequest;
        var seconds = StepGrace.GetSeconds(step.Planned);
        if (seconds == 0)
            return;

        var source = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        _source = source;
        _registration = stopRequest.Register(() => source.CancelAfter(TimeSpan.FromSeconds(seconds) + UploadTime));
        _killRegistration = step.KillRequested.Register(source.Cancel);
        Ended = source.Token;
    }

    /// <summary>Canceled when a stopped step may report nothing more. Without a grace period, that is at once.</summary>
    internal CancellationToken Ended { get; }

    public void Dispose()
    {
        _registration.Dispose();
        _killRegistration.Dispose();
        _source?.Dispose();
    }
}
