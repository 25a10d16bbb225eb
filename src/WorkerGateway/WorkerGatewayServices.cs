using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.WorkerGateway;

/// <summary>Registers the workers that run inside a server process and call the grains directly.</summary>
public static class WorkerGatewayServices
{
    /// <summary>Registers the built-in worker, which runs steps while worker orchestration is turned off.</summary>
    public static IServiceCollection AddInProcessEngine(this IServiceCollection services) => services.AddHostedService<InProcessEngine>();

    /// <summary>Adds the worker of a server with the role <c>worker</c>.</summary>
    public static IServiceCollection AddClusterWorker(this IServiceCollection services) =>
        services.AddSingleton<ClusterWorker>().AddHostedService(s => s.GetRequiredService<ClusterWorker>());
}
