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
    public async Task SavedHost_Load_IsTheSameInEveryField()
    {
        var tenant = new TenantId("fields");
        var host = Host(tenant, "web-1") with
        {
            Port = 2222,
            JumpHost = "bastion",
            KeyCredential = "ssh-key",
            HostKeys = ["ssh-ed25519 AAAA"],
            Labels = Host(tenant, "x").Labels.Add("role", "web").Add("site", "fra"),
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
    public async Task OlderRevision_Save_ChangesNothing()
    {
        var tenant = new TenantId("fence");
        await Store.SaveAsync(new(tenant, 0) { Saved = [Host(tenant, "a"), Host(tenant, "b")] });

        (await Store.SaveAsync(new(tenant, 0) { Saved = [Host(tenant, "c")], Removed = [Host(tenant, "a")], Audit = [Entry(tenant)] })).ShouldBeFalse();
        (await Store.LoadRegistryAsync(tenant, default)).Items.Keys.ShouldBe(["a", "b"], ignoreOrder: true);
        (await fixture.Storage.Audit.ListEntriesAsync(tenant, 10, null, default)).Items.ShouldBeEmpty();

        (await Store.SaveAsync(new(tenant, 1) { Saved = [Host(tenant, "c")], Removed = [Host(tenant, "a")], Audit = [Entry(tenant)] })).ShouldBeTrue();
        (await Store.LoadRegistryAsync(tenant, default)).Items.Keys.ShouldBe(["b", "c"], ignoreOrder: true);
        (await fixture.Storage.Audit.ListEntriesAsync(tenant, 10, null, default)).Items.Single().Object.ShouldBe("c");
    }

    [Fact]
    public async Task TwoStores_SaveFromOneRevision_OneWins()
    {
        await using var other = await fixture.OpenAsync();
        var tenant = new TenantId("race");
        for (var revision = 0; revision < 10; revision++)
        {
            var results = await Task.WhenAll(
                Store.SaveAsync(new(tenant, revision) { Saved = [Host(tenant, "mine")] }),
                other.Hosts.SaveAsync(new(tenant, revision) { Saved = [Host(tenant, "theirs")] }));
            results.Count(won => won).ShouldBe(1);
        }
    }

    [Fact]
    public async Task ReaderOfOneTenant_QueryThatForgotTheTenant_SeesOnlyItsOwn()
    {
        foreach (var tenant in new TenantId[] { new("red"), new("blue") })
            await Store.SaveAsync(new(tenant, 0) { Saved = [Host(tenant, $"{tenant.Value}-1")] });

        foreach (var table in new[] { "hosts", "host_inventories" })
        {
            (await Seen(table, "red")).ShouldBe("red");
            (await Seen(table, "nobody")).ShouldBe(DBNull.Value);
        }

        var error = await Should.ThrowAsync<PostgresException>(() => fixture.ScalarAsync("DELETE FROM hosts", "cavra_app"));
        error.SqlState.ShouldBe(PostgresErrorCodes.InsufficientPrivilege);

        async Task<object?> Seen(string table, string tenant)
        {
            await using var connection = await fixture.ConnectAsync("cavra_app");
            await using var set = new NpgsqlCommand("SELECT set_config('app.tenant', $1, false)", connection);
            set.Parameters.Add(new() { Value = tenant });
            await set.ExecuteNonQueryAsync();
            await using var read = new NpgsqlCommand($"SELECT string_agg(DISTINCT tenant_id, ',') FROM {table}", connection);
            return await read.ExecuteScalarAsync();
        }
    }

    private static InventoryHost Host(TenantId tenant, string name) =>
        new() { Tenant = tenant, Name = name, Address = "192.0.2.1", User = "deploy", Environment = TargetEnvironment.Dev, UpdatedAt = Noon };

    private static AuditEntry Entry(TenantId tenant) => new(Noon, "olga", tenant, "host.put", "c", "ok", null, null);
}
