using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

/// <summary>
/// The channel from the server to a worker. Frames may be delayed, duplicated, reordered or dropped, and are lost when the channel closes
/// or the server dies.
/// </summary>
internal sealed class SimulatedWorkerChannel(SimulationContext run, SimulatedWorker worker, string id, int generation) : IAgentChannel
{
    private DateTimeOffset _lastArrival;

    public string Id { get; } = id;

    /// <summary>The generation of the server process at the other end.</summary>
    public int Generation { get; } = generation;

    public bool IsOpen { get; private set; } = true;

    /// <summary>Whether a frame was lost on its way to the worker. A real channel would have closed in that case.</summary>
    public bool HasDroppedFrame { get; set; }

    public Task Send(SessionFrame frame)
    {
        if (!IsOpen) return Task.CompletedTask;
        if (run.ShouldInjectFault(run.Plan.Drop))
        {
            run.AddTimelineEntry(worker.Name, $"lost on the way down: {frame.GetType().Name} {frame.AssignmentId}");
            HasDroppedFrame = true;
            return Task.CompletedTask;
        }

        run.PostOutsideTurn(() => _ = DeliverFrameAsync(frame));
        if (run.ShouldInjectFault(run.Plan.Duplicate)) run.PostOutsideTurn(() => _ = DeliverFrameAsync(frame));
        return Task.CompletedTask;
    }

    public Task Close(string reason)
    {
        if (IsOpen) run.AddTimelineEntry(worker.Name, $"channel {Id} closed: {reason}");
        IsOpen = false;
        return Task.CompletedTask;
    }

    private async Task DeliverFrameAsync(SessionFrame frame)
    {
        var arrival = run.Time.GetUtcNow() + SimulatedLatency.NextDelay(run);
        if (!run.ShouldInjectFault(run.Plan.Reorder)) arrival = _lastArrival = arrival > _lastArrival ? arrival : _lastArrival;
        await run.DelayAsync(arrival - run.Time.GetUtcNow());
        if (IsOpen) worker.ReceiveFrame(this, frame);
    }
}

/// <summary>Generates simulated network latency.</summary>
internal static class SimulatedLatency
{
    public static TimeSpan NextDelay(SimulationContext run) =>
        run.ShouldInjectFault(run.Plan.Slow)
            ? run.NextFaultDuration(run.Plan.Slow, 0.2, 12)
            : TimeSpan.FromMilliseconds(run.GetRandom("latency").NextInt(1, 20));
}
