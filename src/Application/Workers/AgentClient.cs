using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.Workers;

/// <summary>
/// One worker's access to the cluster. It is created from the worker's certificate and can only call that worker's grain and report to
/// sessions under that worker's name. This limits the effect of anything that a worker sends.
/// </summary>
/// <param name="grains">The grain factory. No other type in this folder has access to it.</param>
/// <param name="local">The worker channels that terminate in this process.</param>
/// <param name="worker">The worker ID from the certificate, or the ID of the in-process engine.</param>
public sealed class AgentClient(IGrainFactory grains, LocalChannels local, WorkerId worker)
{
    // Caches session grain references, because creating one costs as much as a call through it. Indexed by session ID modulo the array
    // length, because concurrent sessions have adjacent IDs.
    private readonly Reported?[] _reported = new Reported?[128];

    public WorkerId Worker => worker;

    /// <summary>The worker's own grain.</summary>
    public IAgentPort Port => grains.GetGrain<IAgentPort>(worker.Value);

    /// <summary>Reports frames to a session. The session accepts them only from its assigned worker.</summary>
    public Task<ImmutableArray<FrameReceipt>> Report(SessionId session, ImmutableArray<SessionFrame> frames)
    {
        var place = (ulong)session.Value % (ulong)_reported.Length;
        if (_reported[place] is not { } known || known.Id != session)
            _reported[place] = known = new(session, grains.GetGrain<IExecutionSession>(session.Value));
        return known.Session.Report(worker, frames);
    }

    /// <summary>
    /// Returns the session's tenant if the session is assigned to this worker and has an input file with this digest; otherwise null.
    /// </summary>
    public async Task<TenantId?> TenantOfFile(SessionId session, string sha256)
    {
        var view = await grains.GetGrain<IExecutionSession>(session.Value).View();
        var isOwn = view?.WorkerId == worker && view.Steps.Any(s => !s.Files.IsDefault && s.Files.Any(f => f.Sha256 == sha256));
        return isOwn ? view!.TenantId : null;
    }

    /// <summary>
    /// Returns the session's tenant if the session is assigned to this worker and has a step that saves artifacts; otherwise null.
    /// </summary>
    public async Task<TenantId?> TenantOfKept(SessionId session)
    {
        var view = await grains.GetGrain<IExecutionSession>(session.Value).View();
        return view?.WorkerId == worker && view.Steps.Any(s => !s.Fields.IsDefault && s.Fields.Any(f => f.Name == "keep")) ? view.TenantId : null;
    }

    /// <summary>
    /// Creates the observer reference through which the worker grain calls a channel. It is valid until <see cref="Release"/> is called.
    /// </summary>
    public IAgentChannel Refer(IAgentChannel channel)
    {
        var reference = grains.CreateObjectReference<IAgentChannel>(channel);
        local.Add(reference, channel);
        return reference;
    }

    public void Release(IAgentChannel reference)
    {
        local.Remove(reference);
        grains.DeleteObjectReference<IAgentChannel>(reference);
    }

    private sealed record Reported(SessionId Id, IExecutionSession Session);
}

/// <summary>Creates the grain client for a worker.</summary>
public sealed class AgentClients(IGrainFactory grains, LocalChannels local)
{
    /// <summary>Creates the client for an authenticated worker connection.</summary>
    public AgentClient Of(WorkerIdentity identity) => new(grains, local, identity.Worker);

    /// <summary>Creates the client for the in-process engine.</summary>
    public AgentClient OfEngine(string name) => new(grains, local, new WorkerId(name));
}
