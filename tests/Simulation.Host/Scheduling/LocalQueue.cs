namespace Cavra.Actors.Simulation.Silos;

/// <summary>A turn queue that does not belong to a grain. It serves an observer, an external subscriber or a component of the silo.</summary>
internal class LocalQueue(VirtualSilo host, string name, bool reentrant = false) : TurnQueue(host)
{
    internal override string Name => name;

    private protected override bool IsReentrant => reentrant;

    internal override Orleans.Serialization.Invocation.ITargetHolder TargetOf(GrainCall call) =>
        throw new NotSupportedException($"{name} takes no calls.");

    /// <summary>Runs the work as turns of this queue.</summary>
    internal Task Run(string what, Func<Task> work)
    {
        var request = new InternalWork(what, work);
        if (!TryAccept(request))
            request.Fail(new GrainHostUnavailableException($"{name} has ended."));
        return request.Done;
    }
}
