using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Workers.Polling;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>Registers and maps the endpoints for the worker protocol.</summary>
internal static class WorkerPortExtensions
{
    public static IServiceCollection AddWorkerPortEndpoints(this IServiceCollection services) => services
        .AddSingleton<WorkerGrainClientFactory>()
        .AddSingleton<SessionFileTransferService>()
        .AddSingleton<LongPollEndpoints>()
        .AddHostedService(s => s.GetRequiredService<LongPollEndpoints>());

    public static void MapWorkerPortEndpoints(this IEndpointRouteBuilder routes)
    {
        var workers = routes.MapGroup("")
            .RequireAuthorization(AccessPolicies.Worker)
            .WithAsyncGuard(WorkerConnectionIdentity.CheckRequestAsync)
            .ProducesErrors(ApiError.WorkerMismatch);
        routes.GetOrCreateEndpoints<WorkerSocketEndpoints>().Map(workers);

        var agent = workers.MapGroup("/api/v1/agent");
        routes.GetOrCreateEndpoints<WorkerRegistrationEndpoints>().Map(agent);
        routes.GetOrCreateEndpoints<StepResultEndpoints>().Map(agent);
        routes.GetOrCreateEndpoints<WorkerCredentialEndpoints>().Map(agent);
        routes.GetOrCreateEndpoints<WorkerFileEndpoints>().Map(agent);
        routes.GetOrCreateEndpoints<SavedObjectEndpoints>().Map(agent);
        routes.GetOrCreateEndpoints<LongPollEndpoints>().Map(agent);

        // A join token is not yet a worker's identity, so these routes check their own certificates.
        routes.GetOrCreateEndpoints<WorkerCertificateEndpoints>().Map(routes);
    }
}
