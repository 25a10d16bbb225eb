namespace Cavra.Actors.ApiHost.Http.OpenApi;

/// <summary>
/// Maps handlers that return their response. The OpenAPI document takes the response type from the handler's signature, so the compiler
/// checks that the two agree.
/// </summary>
internal static class TypedRouteExtensions
{
    public static IEndpointConventionBuilder MapTypedGet<T>(
        this IEndpointRouteBuilder routes, string pattern, Func<HttpContext, Task<ApiResult<T>>> handler, RouteDoc doc)
        where T : class => routes.MapGet(pattern, CreateDelegate(handler, doc), WithResponse<T>(doc));

    public static IEndpointConventionBuilder MapTypedPost<T>(
        this IEndpointRouteBuilder routes, string pattern, Func<HttpContext, Task<ApiResult<T>>> handler, RouteDoc doc)
        where T : class => routes.MapPost(pattern, CreateDelegate(handler, doc), WithResponse<T>(doc));

    public static IEndpointConventionBuilder MapTypedPut<T>(
        this IEndpointRouteBuilder routes, string pattern, Func<HttpContext, Task<ApiResult<T>>> handler, RouteDoc doc)
        where T : class => routes.MapPut(pattern, CreateDelegate(handler, doc), WithResponse<T>(doc));

    public static IEndpointConventionBuilder MapTypedDelete<T>(
        this IEndpointRouteBuilder routes, string pattern, Func<HttpContext, Task<ApiResult<T>>> handler, RouteDoc doc)
        where T : class => routes.MapDelete(pattern, CreateDelegate(handler, doc), WithResponse<T>(doc));

    private static RouteDoc WithResponse<T>(RouteDoc doc) => doc with { ResponseType = typeof(T) };

    private static RequestDelegate CreateDelegate<T>(Func<HttpContext, Task<ApiResult<T>>> handler, RouteDoc doc)
        where T : class => async context =>
    {
        var result = await handler(context);
        if (result.Refusal is { } refusal) await ProblemResponseWriter.WriteAsync(context, refusal);
        else if (result.Body is { } body) await ApiResponseWriter.WriteJsonAsync(context, result.Status ?? doc.Status, body);
    };
}
