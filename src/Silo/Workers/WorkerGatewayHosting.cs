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
    public static void UseClusterTls(this ISiloBuilder silo, ClusterTlsConfigurator cluster, WorkerGatewaySettings? workers)
    {
        if (workers is null) silo.UseTls(cluster.ConfigureMutualTls);
        else ConfigureWorkerGateway(silo, cluster, workers);
    }

    // Configure each port separately, because `UseTls` would make the silo port trust the same certificates as the gateway port.
    private static void ConfigureWorkerGateway(ISiloBuilder silo, ClusterTlsConfigurator cluster, WorkerGatewaySettings settings)
    {
        var memberTlsOptions = new TlsOptions();
        cluster.ConfigureMutualTls(memberTlsOptions);
        var certificates = new GatewayCertificates(cluster, settings);
        silo.Services.AddSingleton(_ => certificates);
        silo.Configure<SiloConnectionOptions>(options =>
        {
            options.ConfigureSiloInboundConnection(connection => connection.UseServerTls(memberTlsOptions));
            options.ConfigureSiloOutboundConnection(connection => connection.UseClientTls(memberTlsOptions));
            options.ConfigureGatewayInboundConnection(ConfigureGateway);
        });
        silo.AddIncomingGrainCallFilter<WorkerCallFilter>().AddGrainService<WorkerIdService>();
        silo.Services.AddCredentialLeases().AddLoginCertificates()
            .AddSingleton<WorkerGrainClientFactory>().AddSingleton<SessionFileTransferService>()
            .AddSingleton<IWorkerCertificateMonitor, CertificateExpiryMonitor>()
            .AddSingleton<WorkerConnectionRegistry>().AddSingleton<WorkerAdmissionMiddleware>().AddSingleton<WorkerIdClient>()
            .AddSingleton<WorkerIdAnnouncer>().AddHostedService(s => s.GetRequiredService<WorkerIdAnnouncer>());
    }

    private static void ConfigureGateway(IConnectionBuilder connection)
    {
        var services = connection.ApplicationServices;
        var certificates = services.GetRequiredService<GatewayCertificates>();
        var log = services.GetRequiredService<ILogger<GatewayCertificates>>();
        connection.Use(next => async context =>
        {
            await certificates.RefreshWorkerAuthoritiesAsync(services.GetRequiredService<SealedValueService>(), log);
            await next(context);
        });
        connection.UseServerTls(certificates.CreateTlsOptions());
        connection.Use(next => context => services.GetRequiredService<WorkerAdmissionMiddleware>().HandleConnectionAsync(context, next));
    }
}
