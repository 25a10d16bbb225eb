using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

/// <summary>
/// The channel from the server to a worker. Frames may be delayed, duplicated, reordered or dropped, and are lost when the channel closes
/// or the server dies.
/// </summary>
internal sealed class Connection(RunContext run, SimulatedWorker worker, string id, int generation) : IAgentChannel
{
    private DateTimeOffset _lastArrival;

    public string Id { get; } = id;

    /// <summary>The generation of the server process at the other end.</summary>
    public int Generation { get; } = generation;

    public bool IsOpen { get; private set; } = true;

    /// <summary>Whether a frame was lost on its way to the worker. A real channel would have closed in that case.</summary>
    public bool HasLost { get; set; }

    public Task Send(SessionFrame frame)
    {
        if (!IsOpen) return Task.CompletedTask;
        if (run.Strikes(run.Plan.Drop))
        {
            run.Note(worker.Name, $"lost on the way down: {frame.GetType().Name} {frame.AssignmentId}");
            HasLost = true;
            return Task.CompletedTask;
        }

        run.Outside(() => _ = Carry(frame));
        if (run.Strikes(run.Plan.Duplicate)) run.Outside(() => _ = Carry(frame));
        return Task.CompletedTask;
    }

    public Task Close(string reason)
    {
        if (IsOpen) run.Note(worker.Name, $"channel {Id} closed: {reason}");
        IsOpen = false;
        return Task.CompletedTask;
    }

    private async Task Carry(SessionFrame frame)
    {
        var arrival = run.Time.GetUtcNow() + Latency.Draw(run);
        if (!run.Strikes(run.Plan.Reorder)) arrival = _lastArrival = arrival > _lastArrival ? arrival : _lastArrival;
        await run.Pause(arrival - run.Time.GetUtcNow());
        if (IsOpen) worker.Receive(this, frame);
    }
}

/// <summary>Generates simulated network latency.</summary>
internal static class Latency
{
    public static TimeSpan Draw(RunContext run) =>
        run.Strikes(run.Plan.Slow) ? run.Lasts(run.Plan.Slow, 0.2, 12) : TimeSpan.FromMilliseconds(run.DiceOf("latency").Between(1, 20));
}
