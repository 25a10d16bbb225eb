using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>Registers and maps the endpoints for sessions and their events.</summary>
internal static class ExecutionEndpoints
{
    public static IServiceCollection AddExecutionEndpoints(this IServiceCollection services) => services
        .AddSingleton<OwnSession>()
        .AddSingleton<CreateExecution>()
        .AddSingleton<PreviewExecution>()
        .AddSingleton<SessionCommands>()
        .AddSingleton<ReadExecutions>()
        .AddSingleton<ReadEvents>()
        .AddSingleton<EventSockets>()
        .AddSingleton<SessionFeeds>()
        .AddHostedService(s => s.GetRequiredService<SessionFeeds>());

    public static void MapExecutionEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<ExecutionRoutes>().Map(routes);
}
