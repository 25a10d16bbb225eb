using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Workers;

/// <summary>The worker's ID and the services that all parts of an <see cref="AgentWorkerGrain"/> use.</summary>
internal sealed class WorkerGrainServices(WorkerId id, IGrainFactory grains, TimeProvider time, WorkerTimingOptions timing, ILogger logger)
{
    public WorkerId Id => id;

    public IGrainFactory Grains => grains;

    public DateTimeOffset Now => time.GetUtcNow();

    public WorkerTimingOptions Timing => timing;

    public ILogger Logger => logger;

    public IExecutionSession GetSession(SessionId session) => grains.GetGrain<IExecutionSession>(session.Value);

    public IDispatch GetDispatcher(string key) => grains.GetGrain<IDispatch>(key);

    /// <summary>Logs the failure of a best-effort call. The recipient is either gone or will be notified again later.</summary>
    public void ObserveInBackground(Task call) => _ = AwaitAndLogFailureAsync(call);

    private async Task AwaitAndLogFailureAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (Exception e)
        {
            logger.LogNotifyFailed(e, id);
        }
    }
}
