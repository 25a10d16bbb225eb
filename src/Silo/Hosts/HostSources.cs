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
internal sealed partial class HostSources(
    ImmutableArray<HostSource> sources, HostSourceReader reader, HostEditor editor, TimeProvider time, ILogger<HostSources> log)
    : BackgroundService
{
    /// <summary>Imports the hosts of one source. Returns false if the import was rejected or failed.</summary>
    internal async Task<bool> Import(HostSource source, CancellationToken cancellationToken)
    {
        try
        {
            var environments = EnvironmentWords.Parse(source.EnvironmentMap);
            var file = HostFileReader.Read(await reader.Read(source, cancellationToken), source.Format, environments);
            var options = new HostImportOptions(source.Name)
            {
                Environment = source.Environment,
                User = source.User,
                KeyCredential = source.KeyCredential,
                Adopt = source.Adopt,
                AllowMissing = source.AllowMissing,
            };
            var plan = await editor.Import(file, options, isDryRun: false, new(Actor.System(new(source.Tenant)), TraceId: null));
            if (plan.Problems.Length > 0) LogRefused(source.Name, source.Tenant, plan.Problems[0]);
            else if (plan.Added.Length + plan.Changed.Length + plan.Missing.Length > 0)
                LogImported(source.Name, source.Tenant, plan.Added.Length, plan.Changed.Length, plan.Missing.Length);
            return plan.Problems.IsEmpty;
        }
        catch (HostSourceException e)
        {
            LogRefused(source.Name, source.Tenant, e.Message);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            LogFailed(e, source.Name, source.Tenant);
        }

        return false;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var due = new PriorityQueue<HostSource, DateTimeOffset>(sources.Select((s, n) => (s, time.GetUtcNow().AddTicks(n))));
        while (due.TryDequeue(out var next, out var at))
        {
            var wait = at - time.GetUtcNow();
            if (wait > TimeSpan.Zero) await Task.Delay(wait, time, stoppingToken);
            await Import(next, stoppingToken);
            due.Enqueue(next, time.GetUtcNow() + next.Interval);
        }
    }

    [LoggerMessage(
        2222,
        LogLevel.Information,
        "Imported hosts from {Source} for tenant {TenantId}: {Added} added, {Changed} changed, {Missing} missing"
    )]
    private partial void LogImported(string source, string tenantId, int added, int changed, int missing);

    [LoggerMessage(2223, LogLevel.Warning, "Host import from {Source} for tenant {TenantId} was rejected: {Problem}")]
    private partial void LogRefused(string source, string tenantId, string problem);

    [LoggerMessage(2224, LogLevel.Error, "Host import from {Source} for tenant {TenantId} failed")]
    private partial void LogFailed(Exception error, string source, string tenantId);
}
