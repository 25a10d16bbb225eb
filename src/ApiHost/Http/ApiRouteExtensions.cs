using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Endpoints.Teams;
using Cavra.Actors.ApiHost.Http.Requests;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Configures how ASP.NET binds requests, and the checks that every route of the API shares.</summary>
internal static class ApiRouteExtensions
{
    /// <summary>Call this after all other registrations, because adding routing again would restore the policy that it removes.</summary>
    public static void AddRequestBinding(this IServiceCollection services)
    {
        services.ConfigureHttpJsonOptions(json =>
        {
            var options = json.SerializerOptions;
            options.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower;
            options.PropertyNameCaseInsensitive = false;
            options.NumberHandling = JsonNumberHandling.Strict;
            // The OpenAPI generator reads its schemas with this limit. RequestBodyReader limits the depth of requests.
            options.MaxDepth = 128;
            foreach (var converter in ApiJsonSerialization.Options.Converters) options.Converters.Add(converter);
            options.TypeInfoResolver = ApiJsonSerialization.Options.TypeInfoResolver!.WithAddedModifier(SessionEventPayload.AddFields);
        });
        // Routing would refuse a wrong media type before the token is checked. RequestCheckMiddleware refuses it afterward.
        services.Remove(services.Single(service => !service.IsKeyedService && service.ImplementationType?.Name == "AcceptsMatcherPolicy"));
    }

    /// <summary>Returns the group for all routes. After authorization, it applies the guards, and then checks the request's fields.</summary>
    public static RouteGroupBuilder MapApiGroup(this IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("");
        IEndpointConventionBuilder conventions = group;
        // Each convention wraps the earlier ones, so the last one runs first.
        conventions.Add(RequestCheckMiddleware.ApplyToEndpoint);
        conventions.Finally(SessionEnvironmentGuard.ApplyToEndpoint);
        conventions.Finally(TeamAccessGuard.ApplyToEndpoint);
        conventions.Finally(ReadOnlyAccountGuard.ApplyToEndpoint);
        return group;
    }

    /// <summary>Builds the mapped endpoints once, while the cluster starts. Otherwise, routing and authorization each build them.</summary>
    public static void BuildEndpointsInBackground(this IEndpointRouteBuilder routes)
    {
        var cached = new CompositeEndpointDataSource([.. routes.DataSources]);
        routes.DataSources.Clear();
        routes.DataSources.Add(cached);
        // A failure occurs again when the pipeline reads the endpoints.
        _ = Task.Run(() => cached.Endpoints);
    }
}
