using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Targets;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Credentials;
using Cavra.Actors.Databases;
using Cavra.Actors.Hosts;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Databases;

/// <summary>Adds, updates and removes databases in the inventory.</summary>
public sealed class DatabaseEditor(
    IRegistryStore<InventoryDatabase> store,
    IRegistryDirectory<InventoryDatabase> directory,
    IRegistryDirectory<ImmutableArray<Credential>> credentials,
    IRegistryDirectory<InventoryHost> hosts,
    TimeProvider time,
    TargetProposer proposer)
    : TargetEditor<InventoryDatabase>(DatabaseFieldDefinitions.Schema, "database", Messages, store, directory, credentials, time, proposer)
{
    private static readonly RegistryMessages Messages = new(
        "a database",
        "Database",
        InventoryDatabase.MaxDatabasesPerTenant,
        (ApiError.DatabasesFull, $"The inventory has reached the limit of {InventoryDatabase.MaxDatabasesPerTenant} databases."),
        "Another request is changing the databases. Reload them");

    protected override InventoryDatabase ApplyDefaults(InventoryDatabase? before, InventoryDatabase target) =>
        DatabaseTlsDefaults.Apply(before, target);

    protected override Refusal? ValidateSave(InventoryDatabase target, Registry<InventoryDatabase> inventory)
    {
        var problem = JumpHostValidator.ValidateChain(target, hosts.GetItems(inventory.Tenant));
        return problem is null ? null : Refusal.Create(ApiError.JumpHostInvalid, problem);
    }

    protected override Task RefreshReferencedItemsAsync() =>
        Task.WhenAll(base.RefreshReferencedItemsAsync(), hosts.RefreshAsync(CancellationToken.None));
}
