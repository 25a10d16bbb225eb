using Cavra.Actors.Application.Operations;
using Cavra.Actors.Hooks;
using Cavra.Actors.Silo.Lifetime;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Hooks;

/// <summary>
/// Wakes the hooks that have something to do without a delivery. The database says which: what waits there survives every host, and whichever silo
/// looks first wakes them.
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
            // It lives on a silo of the release before. A delivery through a host of this one moves it, and so does that silo's end.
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
