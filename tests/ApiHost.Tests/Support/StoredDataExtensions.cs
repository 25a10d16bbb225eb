using Cavra.Actors.Databases;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Registries;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Support;

/// <summary>Gives a test tenant data as release 1.3.0 left it, which the API no longer writes.</summary>
internal static class StoredDataExtensions
{
    /// <summary>Activates a policy that lacks the looser settings of the whole preset, unless its text has them.</summary>
    public static async Task AcceptStoredPolicyAsync(this TestTenant tenant, string text)
    {
        await tenant.AcceptPolicyAsync(text);
        await tenant.Host.QueryScalarAsync($"""
            WITH aged AS (UPDATE policy_proposals SET predates_whole_preset = true WHERE tenant_id = '{tenant.Name}')
            UPDATE policies SET revision = revision + 1 WHERE tenant_id = '{tenant.Name}' RETURNING tenant_id
            """);
        await tenant.Host.Api.Services.GetRequiredService<IRegistryDirectory<AcceptedPolicy>>().PublishChangeAsync(new(tenant.Name));
    }

    /// <summary>Removes the options from a database's URL.</summary>
    public static async Task RemoveTlsChoiceAsync(this TestTenant tenant, string name)
    {
        var services = tenant.Host.Api.Services;
        var id = new TenantId(tenant.Name);
        var store = services.GetRequiredService<IRegistryStore<InventoryDatabase>>();
        var registry = await store.LoadRegistryAsync(id, default);
        var database = registry.Items[name];
        (await store.SaveAsync(new(id, registry.Revision) { Saved = [database with { Url = database.Url.Split('?')[0] }] })).ShouldBeTrue();
        await services.GetRequiredService<IRegistryDirectory<InventoryDatabase>>().PublishChangeAsync(id);
    }
}
