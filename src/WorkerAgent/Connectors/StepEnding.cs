using System.Diagnostics;
using Cavra.Actors.Runbooks.StepConnectors;

namespace Cavra.Actors.WorkerAgent.Connectors;

/// <summary>
/// What a client in a step's sandbox knows of the step's end: the time that is left, and the worker's word to stop, which is the end of standard
/// input. See <see cref="ClientConnector"/>.
/// </summary>
internal sealed class StepEnding : IDisposable
{
    private readonly CancellationTokenSource _asked = new();
    private readonly Stopwatch _watch = Stopwatch.StartNew();
    private readonly TimeSpan? _limit;

    /// <param name="input">The client's standard input.</param>
    /// <param name="seconds">The value of <see cref="ClientConnector.TimeVariable"/>.</param>
    internal StepEnding(Stream input, string? seconds)
    {
        _limit = long.TryParse(seconds, NumberStyles.None, CultureInfo.InvariantCulture, out var limit) ? TimeSpan.FromSeconds(limit) : null;
        _ = Watch(input);
    }

    /// <summary>The step is to end: ask the other side to stop, and say what is known then.</summary>
    internal CancellationToken Asked => _asked.Token;

    /// <summary>What is left of the step's time, never less than a second; null when it has no limit.</summary>
    internal TimeSpan? Left => _limit is not { } limit ? null
        : limit - _watch.Elapsed is var left && left > TimeSpan.FromSeconds(1) ? left
        : TimeSpan.FromSeconds(1);

    /// <summary>Whether the step's time is over, or about to be.</summary>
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
            // The client ended first.
        }
    }
}
