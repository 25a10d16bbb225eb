using System.Diagnostics;
using Cavra.Actors.Runbooks.StepConnectors;

namespace Cavra.Actors.WorkerAgent.Connectors;

/// <summary>
/// Gives a connector client in the sandbox the step's remaining time and a cancellation token. The worker requests cancellation by closing
/// standard input. See <see cref="RemoteClientConnector"/>.
/// </summary>
internal sealed class StepCancellationMonitor : IDisposable
{
    private readonly CancellationTokenSource _cts = new();
    private readonly Stopwatch _stopwatch = Stopwatch.StartNew();
    private readonly TimeSpan? _timeout;

    /// <summary>Starts monitoring standard input.</summary>
    /// <param name="input">The client's standard input.</param>
    /// <param name="timeoutSeconds">The value of <see cref="RemoteClientConnector.TimeoutVariable"/>.</param>
    internal StepCancellationMonitor(Stream input, string? timeoutSeconds)
    {
        _timeout = long.TryParse(timeoutSeconds, NumberStyles.None, CultureInfo.InvariantCulture, out var limit) ? TimeSpan.FromSeconds(limit) : null;
        _ = CancelOnEndOfInputAsync(input);
    }

    /// <summary>Canceled when the step must stop. The client should then cancel the remote operation and report what it knows.</summary>
    internal CancellationToken Token => _cts.Token;

    /// <summary>The step's remaining time, never less than one second, or null if the step has no timeout.</summary>
    internal TimeSpan? RemainingTime => _timeout is not { } limit ? null
        : limit - _stopwatch.Elapsed is var remaining && remaining > TimeSpan.FromSeconds(1) ? remaining
        : TimeSpan.FromSeconds(1);

    /// <summary>Whether the step's timeout has expired or expires within one second.</summary>
    internal bool IsTimedOut => RemainingTime <= TimeSpan.FromSeconds(1);

    public void Dispose() => _cts.Dispose();

    private async Task CancelOnEndOfInputAsync(Stream input)
    {
        var buffer = new byte[16];
        try
        {
            while (await input.ReadAsync(buffer) > 0)
            {
            }

            await _cts.CancelAsync();
        }
        catch (ObjectDisposedException)
        {
            // The client finished before its input was closed.
        }
    }
}
