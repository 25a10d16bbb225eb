using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Targets;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Targets;

namespace Cavra.Actors.ApiHost.Endpoints.Targets;

/// <summary>Finds the target that a request names, if the caller can use its environment.</summary>
internal sealed class TargetFinder<T>(TargetEditor<T> editor, IRegistryDirectory<T> directory, ServiceAccountAuthorizer limits)
    where T : class, IInventoryTarget, IRegistryItem<T>
{
    /// <summary>Returns the stored target, which may have been saved through another server a moment ago.</summary>
    public async Task<EditResult<T>> FindAsync(Actor actor, string name, CancellationToken cancellationToken)
    {
        await directory.RefreshAsync(cancellationToken);
        return FindCached(actor, name);
    }

    /// <summary>Returns the target from this server's cache.</summary>
    public EditResult<T> FindCached(Actor actor, string name)
    {
        if (directory.GetItems(actor.Tenant).GetValueOrDefault(name) is not { } target)
            return new(null, NamedResourceHelper.CreateNotFound(editor.Schema.Noun));
        return limits.CheckScope(actor, null, target.Environment) is { } refusal ? new(null, refusal) : new(target);
    }
}
