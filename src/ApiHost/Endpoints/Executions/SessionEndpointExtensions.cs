using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Endpoints.Inputs;
using Cavra.Actors.ApiHost.Endpoints.Investigations;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Copying;
using Cavra.Actors.Application.Undo;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>Registers and maps the endpoints for sessions and their events.</summary>
internal static class SessionEndpointExtensions
{
    public static IServiceCollection AddSessionEndpoints(this IServiceCollection services) => services
        .AddSingleton<RequestSessionResolver>()
        .AddSingleton<ShellStateLoader>().AddSingleton<CommandFolderLoader>().AddSingleton<PipedInputLoader>().AddSingleton<CommandDocumentReader>()
        .AddSingleton<SessionSnapshotReader>()
        .AddSingleton<CreateSessionHandler>()
        .AddSingleton<UndoHistoryReader>()
        .AddSingleton<UndoRequestBuilder>()
        .AddSingleton<JobUndoSelector>()
        .AddSingleton<NewSessionStreamer>()
        .AddSingleton<SessionFeedService>()
        .AddHostedService(s => s.GetRequiredService<SessionFeedService>());

    public static void MapSessionEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<InputFileEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<FolderArchiveEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<SessionEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<EventSocketHandler>().Map(routes);
    }
}
