using Cavra.Actors.Application.Operations;
using Cavra.Actors.Hooks;
using Cavra.Actors.Silo.Lifetime;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Hooks;

/// <summary>
/// Activates webhook grains that have pending work, such as queued alerts, without waiting for a delivery. The pending work is stored in
/// the database, so it survives restarts and any silo can trigger it.
/// </summary>
internal sealed partial class WaitingAlerts(
    IGrainFactory grains, SiloStorage storage, HostListening listening, TimeProvider time, ILogger<WaitingAlerts> log)
    : RepeatedWork(TimeSpan.FromSeconds(5), time)
{
    /// <inheritdoc/>
    public override async Task Look(CancellationToken cancellationToken)
    {
        foreach (var hook in await storage.Storage.Hooks.WithWork(Time.GetUtcNow() - HookTimes.LongestSilence, cancellationToken))
            await Wake(hook, cancellationToken);
    }

    /// <inheritdoc/>
    protected override Task Begin(CancellationToken cancellationToken) => listening.Since.WaitAsync(cancellationToken);

    /// <inheritdoc/>
    protected override void Failed(Exception error, bool isFirst) => LogNotRead(error);

    private async Task Wake(string hook, CancellationToken cancellationToken)
    {
        try
        {
            while (await grains.GetGrain<IHookReceiver>(hook).Wake().WaitAsync(cancellationToken)) cancellationToken.ThrowIfCancellationRequested();
        }
        catch (TypeLoadException)
        {
            // The grain is active on a silo of the previous release. It moves when a delivery arrives through an upgraded server, or when
            // that silo stops.
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            LogNotWoken(e, hook);
        }
    }

    [LoggerMessage(3702, LogLevel.Warning, "Webhook {Hook}: could not start runs for its queued alerts; will retry")]
    private partial void LogNotWoken(Exception error, string hook);

    [LoggerMessage(3703, LogLevel.Warning, "Could not list the webhooks with queued alerts; will retry")]
    private partial void LogNotRead(Exception error);
}
