namespace Cavra.Actors.ApiHost.Http;

/// <summary>Creates the classes that map and handle a feature's endpoints.</summary>
internal static class EndpointActivationExtensions
{
    /// <summary>
    /// Creates an endpoint class at startup with constructor injection. Register the class as a singleton only if another service depends
    /// on it or if it must be disposed. This method then returns the registered instance.
    /// </summary>
    public static TRoutes GetOrCreateEndpoints<TRoutes>(this IEndpointRouteBuilder routes) =>
        ActivatorUtilities.GetServiceOrCreateInstance<TRoutes>(routes.ServiceProvider);
}
