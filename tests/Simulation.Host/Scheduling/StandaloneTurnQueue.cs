namespace Cavra.Actors.Simulation.Silos;

/// <summary>A turn queue that does not belong to a grain. It serves an observer, an external subscriber or a component of the silo.</summary>
internal class StandaloneTurnQueue(VirtualSilo silo, string name, bool reentrant = false) : TurnQueue(silo)
{
    internal override string Name => name;

    private protected override bool IsReentrant => reentrant;

    internal override Orleans.Serialization.Invocation.ITargetHolder GetCallTarget(GrainCall call) =>
        throw new NotSupportedException($"{name} takes no calls.");

    /// <summary>Runs the work as turns of this queue.</summary>
    internal Task RunOnQueueAsync(string description, Func<Task> work)
    {
        var request = new InternalWorkRequest(description, work);
        if (!TryAcceptRequest(request))
            request.Fail(new GrainHostUnavailableException($"{name} has ended."));
        return request.Completion;
    }
}
