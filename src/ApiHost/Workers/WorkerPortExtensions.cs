using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Workers.Polling;
using Cavra.Actors.Application.Workers;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>Registers and maps the endpoints for the worker protocol.</summary>
internal static class WorkerPortExtensions
{
    public static IServiceCollection AddWorkerPortEndpoints(this IServiceCollection services) => services
        .AddSingleton<WorkerCredentialEndpoints>()
        .AddSingleton<WorkerGrainClientFactory>()
        .AddSingleton<WorkerRegistrationEndpoints>()
        .AddSingleton<StepResultEndpoints>()
        .AddSingleton<WorkerFileEndpoints>()
        .AddSingleton<SavedObjectEndpoints>()
        .AddSingleton<SessionFileTransferService>()
        .AddSingleton<WorkerSocketEndpoints>()
        .AddSingleton<LongPollEndpoints>()
        .AddHostedService(s => s.GetRequiredService<LongPollEndpoints>());

    public static void MapWorkerPortEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<WorkerProtocolEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<WorkerCertificateEndpoints>().Map(routes);
    }
}
