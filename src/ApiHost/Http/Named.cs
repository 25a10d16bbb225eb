using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Helpers for endpoints that manage a tenant's named resources, such as <c>/api/v1/hosts/{id}</c>.</summary>
internal static class Named
{
    /// <summary>Returns the <c>{id}</c> route value, or an empty string if there is none.</summary>
    public static string NameOf(HttpContext context) => context.Request.RouteValues["id"] as string ?? "";

    /// <summary>Returns the author of the change that a request makes.</summary>
    /// <param name="version">The expected version from the request body. If null, the version from <c>If-Match</c> is used.</param>
    public static Author AuthorOf(HttpContext context, long? version = null) =>
        new(Caller.ActorOf(context), RequestTrace.Of(context).TraceId, version ?? IfMatch.Version(context));

    /// <summary>Writes the item as JSON, or a 404 response if the item is null.</summary>
    public static Task Show<T>(HttpContext context, T? item, string kind)
        where T : class => item is null ? Missing(context, kind) : Answer.Json(context, StatusCodes.Status200OK, item);

    public static Task Missing(HttpContext context, string kind) =>
        ProblemAnswer.Write(context, ApiError.NotFound, $"The {kind} was not found, or you do not have access to it.");

    /// <summary>Writes the saved item with status 200 or 201, or a problem response if the edit was refused.</summary>
    public static Task Write<T>(HttpContext context, Edit<T> edit)
        where T : class => Write(context, edit, item => item);

    /// <summary>Writes a response that is created from the saved item, or a problem response if the edit was refused.</summary>
    public static Task Write<T, TAnswer>(HttpContext context, Edit<T> edit, Func<T, TAnswer> answer)
        where T : class => edit.Refusal is { } refusal
        ? ProblemAnswer.Write(context, refusal)
        : Answer.Json(context, edit.IsNew ? StatusCodes.Status201Created : StatusCodes.Status200OK, answer(edit.Item!));
}
