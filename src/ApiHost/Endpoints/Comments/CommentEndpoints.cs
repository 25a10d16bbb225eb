using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Comments;

internal static class CommentEndpoints
{
    public static void MapCommentEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<CommentRoutes>().Map(routes);
}
