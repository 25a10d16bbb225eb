using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Importers.Inventories;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Hosts;

/// <summary>
/// Imports the configured host sources on their schedules, one at a time. A failed import leaves the inventory unchanged until the next
/// import. Several silos can safely import the same source, because an import without changes writes nothing.
/// </summary>
internal sealed partial class HostImportService(
    ImmutableArray<HostSource> sources, HostSourceReader reader, HostEditor editor, TimeProvider time, ILogger<HostImportService> log)
    : BackgroundService
{
    /// <summary>Imports the hosts of one source. Returns false if the import was rejected or failed.</summary>
    internal async Task<bool> TryImportSourceAsync(HostSource source, CancellationToken cancellationToken)
    {
        try
        {
            var environments = EnvironmentAliasMap.Parse(source.EnvironmentMap);
            var file = HostFileReader.Read(await reader.ReadInventoryAsync(source, cancellationToken), source.Format, environments);
            var options = new HostImportOptions(source.Name)
            {
                Environment = source.Environment,
                User = source.User,
                KeyCredential = source.KeyCredential,
                KeyExchange = source.KeyExchange,
                Adopt = source.Adopt,
                AllowMissing = source.AllowMissing,
            };
            var plan = await editor.ImportHostsAsync(file, options, isDryRun: false, new(Actor.ForSystem(new(source.Tenant)), TraceId: null));
            if (plan.Problems.Length > 0) LogImportRejected(source.Name, source.Tenant, plan.Problems[0]);
            else if (plan.Added.Length + plan.Changed.Length + plan.Missing.Length > 0)
                LogImported(source.Name, source.Tenant, plan.Added.Length, plan.Changed.Length, plan.Missing.Length);
            foreach (var message in file.SkipMessages) LogHostsSkipped(source.Name, source.Tenant, message);
            return plan.Problems.IsEmpty;
        }
        catch (HostSourceException e)
        {
            LogImportRejected(source.Name, source.Tenant, e.Message);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            LogImportFailed(e, source.Name, source.Tenant);
        }

        return false;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var schedule = new PriorityQueue<HostSource, DateTimeOffset>(sources.Select((s, n) => (s, time.GetUtcNow().AddTicks(n))));
        while (schedule.TryDequeue(out var source, out var dueAt))
        {
            var delay = dueAt - time.GetUtcNow();
            if (delay > TimeSpan.Zero) await Task.Delay(delay, time, stoppingToken);
            await TryImportSourceAsync(source, stoppingToken);
            schedule.Enqueue(source, time.GetUtcNow() + source.Interval);
        }
    }

    [LoggerMessage(
        2222,
        LogLevel.Information,
        "Imported hosts from {Source} for tenant {TenantId}: {Added} added, {Changed} changed, {Missing} missing"
    )]
    private partial void LogImported(string source, string tenantId, int added, int changed, int missing);

    [LoggerMessage(2223, LogLevel.Warning, "Host import from {Source} for tenant {TenantId} was rejected: {Problem}")]
    private partial void LogImportRejected(string source, string tenantId, string problem);

    [LoggerMessage(2226, LogLevel.Warning, "Host import from {Source} for tenant {TenantId}: {Skipped}")]
    private partial void LogHostsSkipped(string source, string tenantId, string skipped);

    [LoggerMessage(2224, LogLevel.Error, "Host import from {Source} for tenant {TenantId} failed")]
    private partial void LogImportFailed(Exception error, string source, string tenantId);
}
