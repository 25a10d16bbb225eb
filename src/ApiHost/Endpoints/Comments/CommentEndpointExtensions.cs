using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Comments;

internal static class CommentEndpointExtensions
{
    public static void MapCommentEndpoints(this IEndpointRouteBuilder routes) => routes.GetOrCreateEndpoints<CommentEndpoints>().Map(routes);
}
