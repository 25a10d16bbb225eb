using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.Workers;

/// <summary>
/// One worker's way into the cluster. It was made from the worker's certificate and can name nothing but that worker's grain, and sessions to report
/// to under that worker's name. Whatever a worker sends, this is all that can come of it.
/// </summary>
/// <param name="grains">The cluster; nobody else in this folder has it.</param>
/// <param name="local">Channels that end in this process.</param>
/// <param name="worker">By the certificate, or the engine inside this host.</param>
public sealed class AgentClient(IGrainFactory grains, LocalChannels local, WorkerId worker)
{
    // Making a reference costs as much as a call by it. By the last digits of their numbers: sessions of one moment have neighbouring ones.
    private readonly Reported?[] _reported = new Reported?[128];

    /// <summary>The worker.</summary>
    public WorkerId Worker => worker;

    /// <summary>The worker's own grain.</summary>
    public IAgentPort Port => grains.GetGrain<IAgentPort>(worker.Value);

    /// <summary>Reports frames of one session; the session takes them only from the worker that it was given to.</summary>
    public Task<ImmutableArray<FrameReceipt>> Report(SessionId session, ImmutableArray<SessionFrame> frames)
    {
        var place = (ulong)session.Value % (ulong)_reported.Length;
        if (_reported[place] is not { } known || known.Id != session)
            _reported[place] = known = new(session, grains.GetGrain<IExecutionSession>(session.Value));
        return known.Session.Report(worker, frames);
    }

    /// <summary>The tenant of a session that this worker has, when an input file of that digest belongs to it.</summary>
    public async Task<TenantId?> TenantOfFile(SessionId session, string sha256)
    {
        var view = await grains.GetGrain<IExecutionSession>(session.Value).View();
        var isOwn = view?.WorkerId == worker && view.Steps.Any(s => !s.Files.IsDefault && s.Files.Any(f => f.Sha256 == sha256));
        return isOwn ? view!.TenantId : null;
    }

    /// <summary>The tenant of a session that this worker has, when a step of it keeps files.</summary>
    public async Task<TenantId?> TenantOfKept(SessionId session)
    {
        var view = await grains.GetGrain<IExecutionSession>(session.Value).View();
        return view?.WorkerId == worker && view.Steps.Any(s => !s.Fields.IsDefault && s.Fields.Any(f => f.Name == "keep")) ? view.TenantId : null;
    }

    /// <summary>What the grain calls to reach a channel; until <see cref="Release"/>.</summary>
    public IAgentChannel Refer(IAgentChannel channel)
    {
        var reference = grains.CreateObjectReference<IAgentChannel>(channel);
        local.Add(reference, channel);
        return reference;
    }

    /// <summary>Lets a reference go.</summary>
    public void Release(IAgentChannel reference)
    {
        local.Remove(reference);
        grains.DeleteObjectReference<IAgentChannel>(reference);
    }

    private sealed record Reported(SessionId Id, IExecutionSession Session);
}

/// <summary>Makes the clients of workers.</summary>
public sealed class AgentClients(IGrainFactory grains, LocalChannels local)
{
    /// <summary>That of a connection.</summary>
    public AgentClient Of(WorkerIdentity identity) => new(grains, local, identity.Worker);

    /// <summary>That of the engine in this process.</summary>
    public AgentClient OfEngine(string name) => new(grains, local, new WorkerId(name));
}
