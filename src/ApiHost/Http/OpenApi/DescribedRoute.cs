using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.OpenApi;

namespace Cavra.Actors.ApiHost.Http.OpenApi;

/// <summary>The metadata of the route that an operation describes.</summary>
internal sealed class DescribedRoute(OpenApiOperationTransformerContext context)
{
    private readonly Endpoint _endpoint = new(null, new(context.Description.ActionDescriptor.EndpointMetadata), null);

    public string Method => context.Description.HttpMethod!;

    public string Path => "/" + context.Description.RelativePath!.Trim('/');

    public RouteDescription Description => RouteDescription.From(_endpoint);

    public EndpointAuthorizationSummary Access => EndpointAuthorizationSummary.FromEndpoint(_endpoint)!;

    /// <summary>The type of a successful JSON response, or null if the route declares none.</summary>
    public Type? ResponseType => _endpoint.Metadata.GetOrderedMetadata<IProducesResponseTypeMetadata>()
        .LastOrDefault(response => response.StatusCode == StatusCodes.Status200OK && response.Type is { IsValueType: false })?.Type;

    public bool SupportsIfMatch => Description.SupportsIfMatch || (!HttpMethods.IsGet(Method) && typeof(IVersioned).IsAssignableFrom(ResponseType));
}
