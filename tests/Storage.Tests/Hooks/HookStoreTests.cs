using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Hooks;

namespace Cavra.Actors.Storage.Tests.Hooks;

/// <summary>Tests versioned storage of hooks and retention of their deliveries.</summary>
public sealed class HookStoreTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    private IHookStore Store => fixture.Storage.Hooks;

    private Task<bool> SaveHookAsync(Hook hook, byte secret) =>
        Store.SaveAsync(new(hook.Tenant, 0) { Saved = [new(hook, [secret])], Audit = [CreateAuditEntry(hook)] });

    [Fact]
    public async Task Save_UnexpectedVersion_ChangesNothing()
    {
        var hook = CreateHook("fence");
        (await SaveHookAsync(hook, 1)).ShouldBeTrue();
        var revision = (await Store.GetRevisionsAsync(default))[hook.Tenant];

        (await SaveHookAsync(hook, 2)).ShouldBeFalse();
        (await SaveHookAsync(hook with { Version = 3 }, 3)).ShouldBeFalse();
        (await Store.GetRevisionsAsync(default))[hook.Tenant].ShouldBe(revision);

        (await SaveHookAsync(hook with { Version = 2 }, 2)).ShouldBeTrue();
        var registry = await Store.LoadRegistryAsync(hook.Tenant, default);
        registry.Revision.ShouldNotBe(revision);
        registry.Revision.ShouldBe((await Store.GetRevisionsAsync(default))[hook.Tenant]);
        var stored = registry.Items["fence"];
        (stored.Version, stored.Secret[0], stored.Hook.Tenant).ShouldBe((2, (byte)2, hook.Tenant));
        (await fixture.Storage.Audit.ListEntriesAsync(hook.Tenant, 10, null, default)).Items.Length.ShouldBe(2);
    }

    [Fact]
    public async Task SaveDelivery_DeliveriesOlderThan30Days_AreDeleted()
    {
        var hook = CreateHook("kept");
        await SaveHookAsync(hook, 1);
        await fixture.QueryScalarAsync(string.Create(CultureInfo.InvariantCulture, $$"""
            INSERT INTO hook_deliveries (hook_id, tenant_id, received_at, record, body)
            SELECT 'kept', 'kept', '2026-01-02T11:00:00Z'::timestamptz - n * interval '1 hour',
                '{"delivery_id": 0, "received_at": "2026-01-02T11:00:00Z"}', ''
            FROM generate_series({{2 * HookDeliveryStore.MaxDeliveriesPerHook}}, 1, -1) n
            """));

        var saved = await Store.SaveDeliveryAsync("kept", new() { DeliveryId = 0, ReceivedAt = Noon, Body = "b" }, null, new());

        var count = (long)(await fixture.QueryScalarAsync("SELECT count(*) FROM hook_deliveries WHERE hook_id = 'kept'"))!;
        count.ShouldBe(30 * 24, "those of thirty days, which are fewer than may be kept");
        var page = await Store.ListDeliveriesAsync(hook.Tenant, "kept", 2, null, default);
        (page.Items[0].DeliveryId, page.Items[0].Body, page.NextCursor is null).ShouldBe((saved.DeliveryId, "b", false));
        (await Store.ListDeliveriesAsync(hook.Tenant, "kept", 2, page.NextCursor, default)).Items[0].DeliveryId.ShouldBeLessThan(page.Items[1].DeliveryId);
        (await Store.ListDeliveriesAsync(new("another"), "kept", 2, null, default)).Items.ShouldBeEmpty();
        (await Store.SaveAsync(new(hook.Tenant, 0) { Removed = [new(hook, [])], Audit = [CreateAuditEntry(hook)] })).ShouldBeTrue();
        (await fixture.QueryScalarAsync("SELECT count(*) FROM hook_deliveries WHERE hook_id = 'kept'")).ShouldBe(0L);
    }

    [Fact]
    public async Task SaveDelivery_OverMaxDeliveries_DeletesExcess()
    {
        var hook = CreateHook("many");
        await SaveHookAsync(hook, 1);
        await fixture.QueryScalarAsync(string.Create(CultureInfo.InvariantCulture, $$"""
            INSERT INTO hook_deliveries (hook_id, tenant_id, received_at, record, body)
            SELECT 'many', 'many', '2026-01-02T11:00:00Z', '{}', '' FROM generate_series(1, {{2 * HookDeliveryStore.MaxDeliveriesPerHook}})
            """));

        await Store.SaveDeliveryAsync("many", new() { DeliveryId = 0, ReceivedAt = Noon }, null, new());

        (await fixture.QueryScalarAsync("SELECT count(*) FROM hook_deliveries WHERE hook_id = 'many'")).ShouldBe((long)HookDeliveryStore.MaxDeliveriesPerHook);
    }

    private static Hook CreateHook(string name) =>
        new() { HookId = name, Name = name, Kind = HookKind.Generic, Version = 1, Tenant = new(name) };

    private static AuditEntry CreateAuditEntry(Hook hook) => new(Noon, "ada", new TenantId(hook.Name), "hook.put", hook.Name, "ok", null, null);
}
