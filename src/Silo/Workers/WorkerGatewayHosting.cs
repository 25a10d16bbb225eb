using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Hosts.Certificates;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Credentials.Sealed;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Connections.Security;

namespace Cavra.Actors.Silo.Workers;

/// <summary>Lets worker agents connect to a silo as grain clients (ADR 13).</summary>
internal static class WorkerGatewayHosting
{
    /// <summary>Requires mutual TLS on both ports. With <paramref name="workers"/>, the gateway also accepts worker certificates.</summary>
    public static void UseClusterTls(this ISiloBuilder silo, ClusterCertificates cluster, WorkerGatewaySettings? workers)
    {
        if (workers is null) silo.UseTls(cluster.Configure);
        else AcceptWorkers(silo, cluster, workers);
    }

    // Configure each port separately, because `UseTls` would make the silo port trust the same certificates as the gateway port.
    private static void AcceptWorkers(ISiloBuilder silo, ClusterCertificates cluster, WorkerGatewaySettings settings)
    {
        var members = new TlsOptions();
        cluster.Configure(members);
        var certificates = new GatewayCertificates(cluster, settings);
        silo.Services.AddSingleton(_ => certificates);
        silo.Configure<SiloConnectionOptions>(options =>
        {
            options.ConfigureSiloInboundConnection(connection => connection.UseServerTls(members));
            options.ConfigureSiloOutboundConnection(connection => connection.UseClientTls(members));
            options.ConfigureGatewayInboundConnection(ConfigureGateway);
        });
        silo.AddIncomingGrainCallFilter<WorkerCallFilter>().AddGrainService<WorkerIdService>();
        silo.Services.AddCredentialLeases().AddLoginCertificates()
            .AddSingleton<AgentClients>().AddSingleton<SessionFiles>().AddSingleton<IWorkerCertificateWatch, CertificateWatch>()
            .AddSingleton<WorkerConnections>().AddSingleton<WorkerAdmission>().AddSingleton<WorkerIdClient>()
            .AddSingleton<WorkerIdAnnouncer>().AddHostedService(s => s.GetRequiredService<WorkerIdAnnouncer>());
    }

    private static void ConfigureGateway(IConnectionBuilder connection)
    {
        var services = connection.ApplicationServices;
        var certificates = services.GetRequiredService<GatewayCertificates>();
        var log = services.GetRequiredService<ILogger<GatewayCertificates>>();
        connection.Use(next => async context =>
        {
            await certificates.RefreshAsync(services.GetRequiredService<SealedValues>(), log);
            await next(context);
        });
        connection.UseServerTls(certificates.CreateTlsOptions());
        connection.Use(next => context => services.GetRequiredService<WorkerAdmission>().HandleConnectionAsync(context, next));
    }
}
