using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;
using Npgsql;

namespace Cavra.Actors.Storage.Tests.Hosts;

/// <summary>Tests storage of the host inventory and its revision checks.</summary>
public sealed class HostStoreTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    private IRegistryStore<InventoryHost> Store => fixture.Storage.Hosts;

    [Fact]
    public async Task LoadRegistry_SavedHost_RoundTripsAllFields()
    {
        var tenant = new TenantId("fields");
        var host = CreateHost(tenant, "web-1") with
        {
            Port = 2222,
            JumpHost = "bastion",
            KeyCredential = "ssh-key",
            HostKeys = ["ssh-ed25519 AAAA"],
            Labels = CreateHost(tenant, "x").Labels.Add("role", "web").Add("site", "fra"),
            Source = "cmdb",
            MissingSince = Noon,
            Version = 1,
            UpdatedBy = "olga",
        };

        (await Store.SaveAsync(new(tenant, 0) { Saved = [host] })).ShouldBeTrue();

        var inventory = await Store.LoadRegistryAsync(tenant, default);
        inventory.Revision.ShouldBe(1);
        var loaded = inventory.Items["web-1"];
        loaded.HostKeys.ShouldBe(host.HostKeys);
        loaded.Labels.ShouldBe(host.Labels);
        // Records compare collections by reference, so copy them over before comparing.
        (loaded with { HostKeys = host.HostKeys, Labels = host.Labels }).ShouldBe(host);
    }

    [Fact]
    public async Task Save_StaleRevision_ChangesNothing()
    {
        var tenant = new TenantId("fence");
        await Store.SaveAsync(new(tenant, 0) { Saved = [CreateHost(tenant, "a"), CreateHost(tenant, "b")] });

        (await Store.SaveAsync(new(tenant, 0) { Saved = [CreateHost(tenant, "c")], Removed = [CreateHost(tenant, "a")], Audit = [CreateAuditEntry(tenant)] })).ShouldBeFalse();
        (await Store.LoadRegistryAsync(tenant, default)).Items.Keys.ShouldBe(["a", "b"], ignoreOrder: true);
        (await fixture.Storage.Audit.ListEntriesAsync(tenant, 10, null, default)).Items.ShouldBeEmpty();

        (await Store.SaveAsync(new(tenant, 1) { Saved = [CreateHost(tenant, "c")], Removed = [CreateHost(tenant, "a")], Audit = [CreateAuditEntry(tenant)] })).ShouldBeTrue();
        (await Store.LoadRegistryAsync(tenant, default)).Items.Keys.ShouldBe(["b", "c"], ignoreOrder: true);
        (await fixture.Storage.Audit.ListEntriesAsync(tenant, 10, null, default)).Items.Single().Object.ShouldBe("c");
    }

    [Fact]
    public async Task Save_ConcurrentFromSameRevision_OnlyOneSucceeds()
    {
        await using var other = await fixture.OpenStorageAsync();
        var tenant = new TenantId("race");
        for (var revision = 0; revision < 10; revision++)
        {
            var results = await Task.WhenAll(
                Store.SaveAsync(new(tenant, revision) { Saved = [CreateHost(tenant, "mine")] }),
                other.Hosts.SaveAsync(new(tenant, revision) { Saved = [CreateHost(tenant, "theirs")] }));
            results.Count(won => won).ShouldBe(1);
        }
    }

    [Fact]
    public async Task HostTables_QueryWithoutTenantFilter_ReturnsOnlyOwnTenant()
    {
        foreach (var tenant in new TenantId[] { new("red"), new("blue") })
            await Store.SaveAsync(new(tenant, 0) { Saved = [CreateHost(tenant, $"{tenant.Value}-1")] });

        foreach (var table in new[] { "hosts", "host_inventories" })
        {
            (await QueryVisibleTenantsAsync(table, "red")).ShouldBe("red");
            (await QueryVisibleTenantsAsync(table, "nobody")).ShouldBe(DBNull.Value);
        }

        var error = await Should.ThrowAsync<PostgresException>(() => fixture.QueryScalarAsync("DELETE FROM hosts", "cavra_app"));
        error.SqlState.ShouldBe(PostgresErrorCodes.InsufficientPrivilege);

        async Task<object?> QueryVisibleTenantsAsync(string table, string tenant)
        {
            await using var connection = await fixture.OpenConnectionAsync("cavra_app");
            await using var set = new NpgsqlCommand("SELECT set_config('app.tenant', $1, false)", connection);
            set.Parameters.Add(new() { Value = tenant });
            await set.ExecuteNonQueryAsync();
            await using var read = new NpgsqlCommand($"SELECT string_agg(DISTINCT tenant_id, ',') FROM {table}", connection);
            return await read.ExecuteScalarAsync();
        }
    }

    private static InventoryHost CreateHost(TenantId tenant, string name) =>
        new() { Tenant = tenant, Name = name, Address = "192.0.2.1", User = "deploy", Environment = TargetEnvironment.Dev, UpdatedAt = Noon };

    private static AuditEntry CreateAuditEntry(TenantId tenant) => new(Noon, "olga", tenant, "host.put", "c", "ok", null, null);
}
