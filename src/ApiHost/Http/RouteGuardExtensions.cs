using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

internal static class RouteGuardExtensions
{
    /// <summary>Adds a synchronous check that can refuse a request before its body is read.</summary>
    public static TBuilder WithGuard<TBuilder>(this TBuilder builder, Func<HttpContext, Refusal?> findRefusal)
        where TBuilder : IEndpointConventionBuilder => builder.WithAsyncGuard(context => ValueTask.FromResult(findRefusal(context)));

    /// <summary>Adds a check that can refuse a request. Unlike an endpoint filter, it runs before the body is read.</summary>
    public static TBuilder WithAsyncGuard<TBuilder>(this TBuilder builder, Func<HttpContext, ValueTask<Refusal?>> findRefusal)
        where TBuilder : IEndpointConventionBuilder
    {
        builder.Add(endpoint =>
        {
            var next = endpoint.RequestDelegate!;
            endpoint.RequestDelegate = async context =>
            {
                if (await findRefusal(context) is { } refusal) await ProblemResponseWriter.WriteAsync(context, refusal);
                else await next(context);
            };
        });
        return builder;
    }
}
