using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Targets;

namespace Cavra.Actors.ApiHost.Endpoints.Targets;

/// <summary>Finds the target that a request's route names.</summary>
internal sealed class TargetFinder<T>(TargetSchema<T> kind, IRegistryDirectory<T> directory, EnvironmentAuthorizer scope)
    where T : class, IInventoryTarget, IRegistryItem<T>
{
    /// <summary>Returns the target from this server's cache, whatever its environment.</summary>
    public T? FindCached(HttpContext context) =>
        directory.GetItems(AuthenticatedCaller.FromContext(context).Actor.Tenant).GetValueOrDefault(NamedResourceHelper.GetResourceName(context));

    /// <summary>Returns the stored target, which may have been saved through another server a moment ago.</summary>
    public async Task<T?> FindLatestAsync(HttpContext context)
    {
        await directory.RefreshAsync(context.RequestAborted);
        return FindCached(context);
    }

    /// <summary>Returns the stored target if the caller can use its environment. Otherwise, writes a problem and returns null.</summary>
    public async Task<T?> FindOrWriteProblemAsync(HttpContext context)
    {
        if (await FindLatestAsync(context) is { } target)
            return await scope.RejectIfOutOfScopeAsync(context, target.Environment) ? null : target;
        await NamedResourceHelper.WriteNotFoundAsync(context, kind.Noun);
        return null;
    }
}
