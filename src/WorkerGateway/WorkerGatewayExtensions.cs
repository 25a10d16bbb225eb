using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.WorkerGateway;

/// <summary>Registers the workers that run inside a server process and call the grains directly.</summary>
public static class WorkerGatewayExtensions
{
    /// <summary>Registers the built-in worker, which runs steps while worker orchestration is turned off.</summary>
    public static IServiceCollection AddBuiltInWorker(this IServiceCollection services) => services.AddHostedService<BuiltInWorkerService>();

    /// <summary>Adds the worker of a server with the role <c>worker</c>.</summary>
    public static IServiceCollection AddClusterWorker(this IServiceCollection services) =>
        services.AddSingleton<ClusterWorkerService>().AddHostedService(s => s.GetRequiredService<ClusterWorkerService>());
}
