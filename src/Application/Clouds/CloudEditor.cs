using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Targets;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Clouds;
using Cavra.Actors.Credentials;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Clouds;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Clouds;

/// <summary>Adds, updates and removes clouds in the inventory.</summary>
public sealed class CloudEditor(
    IRegistryStore<InventoryCloud> store,
    IRegistryDirectory<InventoryCloud> directory,
    IRegistryDirectory<ImmutableArray<Credential>> credentials,
    TimeProvider time,
    TargetProposer proposer)
    : TargetEditor<InventoryCloud>(CloudFieldDefinitions.Schema, "cloud", Messages, store, directory, credentials, time, proposer)
{
    private static readonly RegistryMessages Messages = new(
        "a cloud",
        "Cloud",
        InventoryCloud.MaxCloudsPerTenant,
        (ApiError.CloudsFull, $"The inventory has reached the limit of {InventoryCloud.MaxCloudsPerTenant} clouds."),
        "Another request is changing the clouds. Reload them");

    protected override InventoryCloud ApplyDefaults(InventoryCloud? before, InventoryCloud target) =>
        before is null ? target : CloudFieldDefinitions.RenewDefaults(before, target);
}
