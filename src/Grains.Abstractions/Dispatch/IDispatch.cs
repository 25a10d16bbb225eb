using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Dispatch;

/// <summary>
/// The session queue and worker view for one tenant and environment, keyed by <c>tenant/environment</c>. Nothing is persisted: sessions
/// repeat their request when they activate.
/// </summary>
[Alias("cavra.IDispatch")]
public interface IDispatch : IGrainWithStringKey
{
    /// <summary>
    /// Requests a worker. Returns either an offer, with a slot already reserved, or the queue position. A queued session is later notified
    /// through <see cref="IExecutionSession.RequestReconcileAsync"/>.
    /// </summary>
    [Alias("Request")]
    Task<DispatchReply> RequestWorkerAsync(DispatchRequest request);

    /// <summary>Removes a session from the queue and releases any offer that it did not use.</summary>
    [Alias("Withdraw")]
    Task WithdrawRequestAsync(SessionId session);

    /// <summary>Explains why a session is waiting by listing the first rule that each worker failed.</summary>
    [Alias("Explain")]
    Task<DispatchExplanation> ExplainWaitAsync(DispatchRequest request);

    /// <summary>Called when a worker registers, leaves, changes or has a free slot again.</summary>
    [Alias("WorkerChanged"), OneWay]
    Task OnWorkerChangedAsync(WorkerId worker);

    /// <summary>Called with the worker directory's latest view of a worker.</summary>
    [Alias("WorkerUpdated"), OneWay]
    Task OnWorkerUpdatedAsync(WorkerView worker);

    /// <summary>
    /// Called with a worker's current load when a slot that this dispatcher reserved is released, or when a slot that it was refused may be
    /// available.
    /// </summary>
    [Alias("WorkerLoad"), OneWay]
    Task OnWorkerLoadChangedAsync(WorkerId worker, int currentLoad);
}
