using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>What the routes of a tenant's named things share: <c>/api/v1/hosts/{id}</c> and others.</summary>
internal static class Named
{
    /// <summary>The name in a request's path.</summary>
    public static string NameOf(HttpContext context) => context.Request.RouteValues["id"] as string ?? "";

    /// <summary>Who changes something.</summary>
    /// <param name="context">The request.</param>
    /// <param name="version">The version that its body names as the one to replace; else that of If-Match counts.</param>
    public static Author AuthorOf(HttpContext context, long? version = null) =>
        new(Caller.ActorOf(context), RequestTrace.Of(context).TraceId, version ?? IfMatch.Version(context));

    /// <summary>Answers with a thing, or that there is none.</summary>
    public static Task Show<T>(HttpContext context, T? item, string kind)
        where T : class => item is null ? Missing(context, kind) : Answer.Json(context, StatusCodes.Status200OK, item);

    /// <summary>Answers that there is no such thing.</summary>
    public static Task Missing(HttpContext context, string kind) =>
        ProblemAnswer.Write(context, ApiError.NotFound, $"The {kind} was not found, or you do not have access to it.");

    /// <summary>Answers a change.</summary>
    public static Task Write<T>(HttpContext context, Edit<T> edit)
        where T : class => Write(context, edit, item => item);

    /// <summary>The same where the answer is made from the thing.</summary>
    public static Task Write<T, TAnswer>(HttpContext context, Edit<T> edit, Func<T, TAnswer> answer)
        where T : class => edit.Refusal is { } refusal
        ? ProblemAnswer.Write(context, refusal)
        : Answer.Json(context, edit.IsNew ? StatusCodes.Status201Created : StatusCodes.Status200OK, answer(edit.Item!));
}
