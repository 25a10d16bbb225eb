using Cavra.Actors.Application.Operations;
using Cavra.Actors.Hooks;
using Cavra.Actors.Silo.Lifetime;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Hooks;

/// <summary>
/// Activates webhook grains that have pending work, such as queued alerts, without waiting for a delivery. The pending work is stored in
/// the database, so it survives restarts and any silo can trigger it.
/// </summary>
internal sealed partial class QueuedAlertService(
    IGrainFactory grains, SiloStorage storage, ServerListeningSignal listening, TimeProvider time, ILogger<QueuedAlertService> log)
    : PeriodicService(TimeSpan.FromSeconds(5), time)
{
    /// <inheritdoc/>
    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        foreach (var hook in await storage.Storage.Hooks.FindHooksWithPendingWorkAsync(
            Time.GetUtcNow() - HookTimeouts.AlertSilenceTimeout, cancellationToken))
            await ProcessHookQueueAsync(hook, cancellationToken);
    }

    /// <inheritdoc/>
    protected override Task WaitUntilReadyAsync(CancellationToken cancellationToken) => listening.WhenListening.WaitAsync(cancellationToken);

    /// <inheritdoc/>
    protected override void OnIterationFailed(Exception error, bool isFirstFailure) => LogHookListFailed(error);

    private async Task ProcessHookQueueAsync(string hook, CancellationToken cancellationToken)
    {
        try
        {
            while (await grains.GetGrain<IHookReceiver>(hook).ProcessPendingWorkAsync().WaitAsync(cancellationToken))
                cancellationToken.ThrowIfCancellationRequested();
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            LogQueueProcessingFailed(e, hook);
        }
    }

    [LoggerMessage(3702, LogLevel.Warning, "Webhook {Hook}: could not start runs for its queued alerts; will retry")]
    private partial void LogQueueProcessingFailed(Exception error, string hook);

    [LoggerMessage(3703, LogLevel.Warning, "Could not list the webhooks with queued alerts; will retry")]
    private partial void LogHookListFailed(Exception error);
}
