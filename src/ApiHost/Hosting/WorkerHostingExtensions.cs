using Cavra.Actors.ApiHost.Hosting.Health;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Hosts.Certificates;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Silo.Hosting.Health;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.WorkerGateway;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Connects the <c>WorkerGateway</c> workers to this server's settings, health checks and stop signals.</summary>
internal static class WorkerHostingExtensions
{
    /// <summary>Registers the in-process engine, which runs steps while worker orchestration is turned off.</summary>
    public static IServiceCollection AddStepEngine(this IServiceCollection services) =>
        services.AddSingleton(CreateEngineServerInfo).AddBuiltInWorker();

    /// <summary>Registers the services for the <c>worker</c> role.</summary>
    public static void AddWorkerRole(this IServiceCollection services)
    {
        services.AddCredentialLeases().AddLoginCertificates();
        services.AddSingleton<WorkerGrainClientFactory>().AddSingleton<SessionFileTransferService>().AddSingleton(CreateEngineServerInfo)
            .AddClusterWorker();
        services.AddHealthChecks().AddReadinessCheck<WorkerHealthCheck>("worker");
        services.AddSingleton<IHostLifetime, WorkerDrainHostLifetime>();
    }

    private static EmbeddedWorkerServerInfo CreateEngineServerInfo(IServiceProvider services)
    {
        var (settings, tls) = (services.GetRequiredService<ApiSettings>(), services.GetRequiredService<SiloSettings>().Cluster.Tls);
        string?[] secretPaths = [settings.KeyFile, tls?.Certificate, tls?.Key, tls?.Authority];
        return new EmbeddedWorkerServerInfo(
            settings.ServerName, settings.Data, [.. secretPaths.OfType<string>().Select(Path.GetFullPath)], settings.IsDevelopment);
    }
}
