using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Registries;

/// <summary>Makes the planners on other servers see a registry change before they plan the tenant's next run.</summary>
internal sealed partial class PlannerNotifier(
    IGrainFactory grains, SiloSettings settings, TimeProvider time, ILogger<PlannerNotifier> log)
{
    // Every server polls the registries this often, so a longer wait would gain nothing.
    private static readonly TimeSpan NotifyTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Never fails, because the change is already stored.</summary>
    public async Task NotifyAsync(TenantId tenant)
    {
        if (!settings.Cluster.IsShared) return;
        try
        {
            var notifying = grains.GetGrain<IPlanSource>(tenant.Value).ChangeRegistryStampAsync();
            notifying.Ignore();
            await notifying.WaitAsync(NotifyTimeout, time);
        }
        catch (Exception e)
        {
            LogNotifyFailed(e, tenant.Value);
        }
    }

    [LoggerMessage(
        2225, LogLevel.Warning,
        "Tenant {TenantId}: a configuration change was saved, but the other servers could not be notified. They will load it within 5 seconds")]
    private partial void LogNotifyFailed(Exception error, string tenantId);
}
