using System.Diagnostics;
using Cavra.Actors.Runbooks.StepConnectors;

namespace Cavra.Actors.WorkerAgent.Connectors;

/// <summary>
/// Gives a connector client in the sandbox the step's remaining time and a cancellation token. The worker requests cancellation by closing
/// standard input. See <see cref="ClientConnector"/>.
/// </summary>
internal sealed class StepEnding : IDisposable
{
    private readonly CancellationTokenSource _asked = new();
    private readonly Stopwatch _watch = Stopwatch.StartNew();
    private readonly TimeSpan? _limit;

    /// <summary>Starts monitoring standard input.</summary>
    /// <param name="input">The client's standard input.</param>
    /// <param name="seconds">The value of <see cref="ClientConnector.TimeVariable"/>.</param>
    internal StepEnding(Stream input, string? seconds)
    {
        _limit = long.TryParse(seconds, NumberStyles.None, CultureInfo.InvariantCulture, out var limit) ? TimeSpan.FromSeconds(limit) : null;
        _ = Watch(input);
    }

    /// <summary>Canceled when the step must stop. The client should then cancel the remote operation and report what it knows.</summary>
    internal CancellationToken Asked => _asked.Token;

    /// <summary>The step's remaining time, never less than one second, or null if the step has no timeout.</summary>
    internal TimeSpan? Left => _limit is not { } limit ? null
        : limit - _watch.Elapsed is var left && left > TimeSpan.FromSeconds(1) ? left
        : TimeSpan.FromSeconds(1);

    /// <summary>Whether the step's timeout has expired or expires within one second.</summary>
    internal bool IsOver => Left <= TimeSpan.FromSeconds(1);

    public void Dispose() => _asked.Dispose();

    private async Task Watch(Stream input)
    {
        var ignored = new byte[16];
        try
        {
            while (await input.ReadAsync(ignored) > 0)
            {
            }

            await _asked.CancelAsync();
        }
        catch (ObjectDisposedException)
        {
            // The client finished before its input was closed.
        }
    }
}
