using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Comments;

/// <summary>Maps the endpoints for comments.</summary>
internal static class CommentEndpoints
{
    public static void MapCommentEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<CommentRoutes>().Map(routes);
}
