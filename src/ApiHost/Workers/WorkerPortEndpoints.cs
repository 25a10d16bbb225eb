using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Workers.Polling;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Silo.Workers;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>Registers and maps the endpoints for the worker protocol.</summary>
internal static class WorkerPortEndpoints
{
    public static IServiceCollection AddWorkerPortEndpoints(this IServiceCollection services) => services
        .AddSingleton<IWorkerCertificateWatch, CertificateWatch>()
        .AddSingleton<AgentLeases>()
        .AddSingleton<AgentClients>()
        .AddSingleton<Registrations>()
        .AddSingleton<CompleteStep>()
        .AddSingleton<AgentFiles>()
        .AddSingleton<SessionFiles>()
        .AddSingleton<AgentSockets>()
        .AddSingleton<PolledChannels>()
        .AddHostedService(s => s.GetRequiredService<PolledChannels>());

    public static void MapWorkerPortEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<AgentRoutes>().Map(routes);
}
