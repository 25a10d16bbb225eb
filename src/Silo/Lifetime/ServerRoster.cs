using Cavra.Actors.Operations;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Hosting;

namespace Cavra.Actors.Silo.Lifetime;

/// <summary>Reports this server to the others of its cluster, through the database.</summary>
internal sealed class ServerRoster(SiloStorage storage, SiloSettings settings, TimeProvider time) : BackgroundService, IServerRoster
{
    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromSeconds(2);

    public async Task<ImmutableArray<KnownServer>> ListAsync(CancellationToken cancellationToken) =>
        settings.Cluster.IsShared ? await storage.Storage.Servers.ListAsync(cancellationToken) : [];

    public Task<ImmutableArray<FormatMember>> ListMembersAsync(CancellationToken cancellationToken) =>
        storage.Storage.ClusterMembers.ListAsync(cancellationToken);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (!settings.Cluster.IsShared) return;
        var isService = Environment.GetEnvironmentVariable("SYSTEMD_EXEC_PID") == Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        var server = new KnownServer(storage.ServerName, $"{settings.Cluster.Role}", $"{settings.Cluster.Address}", settings.SharedDigests, isService);
        while (!stoppingToken.IsCancellationRequested)
        {
            // The next report repeats one that has failed.
            await storage.Storage.Servers.ReportAsync(server, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(KnownServer.ReportInterval, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (server.IsPermanent) return;
        using var timeout = new CancellationTokenSource(RemovalTimeout);
        await storage.Storage.Servers.RemoveAsync(server.Name, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
