using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Registries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Helpers for endpoints that manage a tenant's named resources, such as <c>/api/v1/hosts/{id}</c>.</summary>
internal static class NamedResourceHelper
{
    /// <summary>Returns the <c>{id}</c> route value, or an empty string if there is none.</summary>
    public static string GetResourceName(HttpContext context) => context.Request.RouteValues["id"] as string ?? "";

    /// <summary>Returns the author of the change that a request makes.</summary>
    /// <param name="version">The expected version from the request body. If null, the version from <c>If-Match</c> is used.</param>
    public static ChangeAuthor GetAuthor(HttpContext context, long? version = null) =>
        new(AuthenticatedCaller.GetActorWithIpAddress(context), RequestTrace.GetOrCreate(context).TraceId,
            version ?? IfMatchPrecondition.GetExpectedVersion(context));

    /// <summary>Reloads the cache if it lacks the item in the route, which may have been stored through another server just now.</summary>
    public static Task RefreshIfMissingAsync<T>(HttpContext context, IRegistryDirectory<T> directory) =>
        directory.GetItems(AuthenticatedCaller.FromContext(context).Actor.Tenant).ContainsKey(GetResourceName(context))
            ? Task.CompletedTask
            : directory.RefreshAsync(context.RequestAborted);

    /// <summary>Writes the item as JSON, or a 404 response if the item is null.</summary>
    public static Task WriteItemOrNotFoundAsync<T>(HttpContext context, T? item, string kind)
        where T : class =>
            item is null ? WriteNotFoundAsync(context, kind) : ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, item);

    public static Task WriteNotFoundAsync(HttpContext context, string kind) =>
        ProblemResponseWriter.WriteAsync(context, CreateNotFound(kind));

    public static Refusal CreateNotFound(string kind) =>
        Refusal.Create(ApiError.NotFound, $"The {kind} was not found, or you do not have access to it.");

    /// <summary>Writes the saved item with status 200 or 201, or a problem response if the edit was refused.</summary>
    public static Task WriteEditResultAsync<T>(HttpContext context, EditResult<T> edit)
        where T : class => WriteEditResultAsync(context, edit, item => item);

    /// <summary>Writes a response that is created from the saved item, or a problem response if the edit was refused.</summary>
    public static Task WriteEditResultAsync<T, TAnswer>(HttpContext context, EditResult<T> edit, Func<T, TAnswer> toResponse)
        where T : class => edit.Refusal is { } refusal
        ? ProblemResponseWriter.WriteAsync(context, refusal)
        : ApiResponseWriter.WriteJsonAsync(context, edit.IsNew ? StatusCodes.Status201Created : StatusCodes.Status200OK, toResponse(edit.Item!));
}
