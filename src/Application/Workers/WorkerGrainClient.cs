using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.Workers;

/// <summary>
/// One worker's access to the cluster. It is created from the worker's certificate and can only call that worker's grain and report to
/// sessions under that worker's name. This limits the effect of anything that a worker sends.
/// </summary>
/// <param name="grains">The grain factory. No other type in this folder has access to it.</param>
/// <param name="localChannels">The worker channels that terminate in this process.</param>
/// <param name="worker">The worker ID from the certificate, or the ID of the in-process engine.</param>
public sealed class WorkerGrainClient(IGrainFactory grains, LocalWorkerChannelRegistry localChannels, WorkerId worker)
{
    // Caches session grain references, because creating one costs as much as a call through it. Indexed by session ID modulo the array
    // length, because concurrent sessions have adjacent IDs.
    private readonly CachedSessionReference?[] _sessionCache = new CachedSessionReference?[128];

    public WorkerId Worker => worker;

    /// <summary>The worker's own grain.</summary>
    public IAgentPort WorkerGrain => grains.GetGrain<IAgentPort>(worker.Value);

    /// <summary>Reports frames to a session. The session accepts them only from its assigned worker.</summary>
    public Task<ImmutableArray<FrameReceipt>> ReportFramesAsync(SessionId session, ImmutableArray<SessionFrame> frames)
    {
        var slot = (ulong)session.Value % (ulong)_sessionCache.Length;
        if (_sessionCache[slot] is not { } cached || cached.Id != session)
            _sessionCache[slot] = cached = new(session, grains.GetGrain<IExecutionSession>(session.Value));
        return cached.Session.ReportFramesAsync(worker, frames);
    }

    /// <summary>Returns the session's tenant and input files if the session is assigned to this worker; otherwise null.</summary>
    public async Task<(TenantId Tenant, List<InputFile> Files)?> FindInputFilesAsync(SessionId session)
    {
        var view = await grains.GetGrain<IExecutionSession>(session.Value).GetViewAsync();
        return view?.WorkerId == worker ? (view!.TenantId, [.. view.Steps.Where(s => !s.Files.IsDefault).SelectMany(s => s.Files)]) : null;
    }

    /// <summary>
    /// Returns the session's tenant if the session is assigned to this worker and has a step that saves artifacts; otherwise null.
    /// </summary>
    public async Task<TenantId?> FindTenantForArtifactsAsync(SessionId session)
    {
        var view = await grains.GetGrain<IExecutionSession>(session.Value).GetViewAsync();
        return view?.WorkerId == worker && view.Steps.Any(CanSaveArtifacts) ? view.TenantId : null;

        static bool CanSaveArtifacts(StepView step) =>
            StepConnectorRegistry.FindByName(step.Connector ?? StepConnectorRegistry.Default) is { SavesUndeclaredArtifacts: true }
            || (!step.Fields.IsDefault && step.Fields.Any(f => f.Name == "keep"));
    }

    /// <summary>
    /// Creates the observer reference through which the worker grain calls a channel. It is valid until
    /// <see cref="DeleteChannelReference"/> is called.
    /// </summary>
    public IAgentChannel CreateChannelReference(IAgentChannel channel)
    {
        var reference = grains.CreateObjectReference<IAgentChannel>(channel);
        localChannels.Add(reference, channel);
        return reference;
    }

    public void DeleteChannelReference(IAgentChannel reference)
    {
        localChannels.Remove(reference);
        grains.DeleteObjectReference<IAgentChannel>(reference);
    }

    private sealed record CachedSessionReference(SessionId Id, IExecutionSession Session);
}

/// <summary>Creates the grain client for a worker.</summary>
public sealed class WorkerGrainClientFactory(IGrainFactory grains, LocalWorkerChannelRegistry localChannels)
{
    /// <summary>Creates the client for an authenticated worker connection.</summary>
    public WorkerGrainClient CreateForWorker(WorkerIdentity identity) => new(grains, localChannels, identity.Worker);

    /// <summary>Creates the client for the in-process engine.</summary>
    public WorkerGrainClient CreateForInProcessEngine(string name) => new(grains, localChannels, new WorkerId(name));
}
