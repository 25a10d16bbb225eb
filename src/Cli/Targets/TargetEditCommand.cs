using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Cli.Targets;

/// <summary>Implements the <c>edit</c> command of a kind of target.</summary>
/// <typeparam name="T">The server's record of the target.</typeparam>
/// <typeparam name="TModel">The client's model of the target.</typeparam>
internal abstract class TargetEditCommand<T, TModel>(TargetSchema<T> kind, ResourceCommandFactory<TModel> resource)
    : ResourceEditCommand<TModel>(resource)
    where T : class, IInventoryTarget, IRegistryItem<T>
    where TModel : ApiModel, IApiModel<TModel>
{
    protected override string[] ReadOnlyFields => [.. kind.Fields.Where(f => f.IsReadOnly).Select(f => f.Name)];

    protected override string? FindFieldName(string option) => kind.Fields.FirstOrDefault(f => f.Option?.Name == option)?.Name;
}
