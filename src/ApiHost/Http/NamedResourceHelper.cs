using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Helpers for endpoints that manage a tenant's named resources, such as <c>/api/v1/hosts/{id}</c>.</summary>
internal static class NamedResourceHelper
{
    /// <summary>Returns the <c>{id}</c> route value, or an empty string if there is none.</summary>
    public static string GetResourceName(HttpContext context) => context.Request.RouteValues["id"] as string ?? "";

    /// <summary>Reloads the cache if it lacks the item in the route, which may have been stored through another server just now.</summary>
    public static Task RefreshIfMissingAsync<T>(HttpContext context, IRegistryDirectory<T> directory) =>
        directory.GetItems(AuthenticatedCaller.FromContext(context).Actor.Tenant).ContainsKey(GetResourceName(context))
            ? Task.CompletedTask
            : directory.RefreshAsync(context.RequestAborted);

    public static Refusal CreateNotFound(string kind) =>
        Refusal.Create(ApiError.NotFound, $"The {kind} was not found, or you do not have access to it.");
}
