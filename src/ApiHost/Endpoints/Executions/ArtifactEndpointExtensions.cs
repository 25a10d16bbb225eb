using Cavra.Actors.ApiHost.Endpoints.Copying;
using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

internal static class ArtifactEndpointExtensions
{
    public static void MapArtifactEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<ArtifactEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<FileCopyEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<CommandDocumentEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<MatchListEndpoints>().Map(routes);
    }
}
