using System.Diagnostics.CodeAnalysis;

namespace Cavra.Actors.ApiHost;

/// <summary>
/// Takes the place of ASP.NET's <c>MapGet</c> and its siblings in this project. They work alike, except that a handler's binding code is
/// compiled on its first request instead of during the server's start (ADR 23).
/// </summary>
internal static class LazyRouteExtensions
{
    extension(IEndpointRouteBuilder routes)
    {
        public RouteHandlerBuilder MapGet([StringSyntax("Route")] string pattern, Delegate handler) => Map(routes, "GET", pattern, handler);

        public RouteHandlerBuilder MapPost([StringSyntax("Route")] string pattern, Delegate handler) => Map(routes, "POST", pattern, handler);

        public RouteHandlerBuilder MapPut([StringSyntax("Route")] string pattern, Delegate handler) => Map(routes, "PUT", pattern, handler);

        public RouteHandlerBuilder MapDelete([StringSyntax("Route")] string pattern, Delegate handler) => Map(routes, "DELETE", pattern, handler);

        public IEndpointConventionBuilder MapGet(string pattern, RequestDelegate handler) => routes.MapMethods(pattern, ["GET"], handler);

        public IEndpointConventionBuilder MapPost(string pattern, RequestDelegate handler) => routes.MapMethods(pattern, ["POST"], handler);

        public IEndpointConventionBuilder MapPut(string pattern, RequestDelegate handler) => routes.MapMethods(pattern, ["PUT"], handler);

        public IEndpointConventionBuilder MapDelete(string pattern, RequestDelegate handler) => routes.MapMethods(pattern, ["DELETE"], handler);
    }

    private static RouteHandlerBuilder Map(IEndpointRouteBuilder routes, string method, string pattern, Delegate handler) =>
        RouteHandlerServices.Map(routes, pattern, handler, [method], RequestDelegateFactory.InferMetadata, CreateOnFirstRequest);

    private static RequestDelegateResult CreateOnFirstRequest(
        Delegate handler, RequestDelegateFactoryOptions options, RequestDelegateMetadataResult? metadata)
    {
        var compiled = new Lazy<RequestDelegate>(() => RequestDelegateFactory.Create(handler, options, metadata).RequestDelegate);
        return new(context => compiled.Value(context), metadata?.EndpointMetadata ?? []);
    }
}
