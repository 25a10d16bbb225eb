using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Operations;

namespace Cavra.Actors.Storage.Tests.Operations;

public sealed class ExpiredDataCleanerTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    [Fact]
    public async Task DeleteExpired_IdempotencyKeys_DeletesOnlyExpired()
    {
        await fixture.QueryScalarAsync("""
            INSERT INTO idempotency_keys (tenant_id, key, route, body_digest, status, created_at)
            SELECT 't', 'k' || n, 'r', 'b', 200, now() - CASE WHEN n % 10 = 0 THEN interval '1 hour' ELSE interval '25 hours' END FROM generate_series(1, 12000) n
            """);
        await using var connections = new StorageConnections(role => (fixture.Database.GetConnectionString(role), false), new());
        await using var housekeeping = new ExpiredDataCleaner(new(connections), new(), TimeProvider.System);
        (await housekeeping.DeleteExpiredAsync(default)).ShouldBe(10800);
        (await fixture.QueryScalarAsync("SELECT count(*) FROM idempotency_keys WHERE tenant_id = 't'")).ShouldBe(1200L);
    }

    [Fact]
    public async Task DeleteExpired_Notifications_KeepsPendingAndRecent()
    {
        await fixture.QueryScalarAsync("""
            INSERT INTO outbox (tenant_id, key, event_type, connector, payload, delivered_at, dead_at)
            SELECT 'sweep', n.key, 'worker.lost', 'ops', '{}', n.delivered_at, n.dead_at FROM (VALUES
                ('waits', NULL::timestamptz, NULL::timestamptz), ('fresh', now() - interval '6 days', NULL), ('old', now() - interval '8 days', NULL),
                ('dead', NULL, now() - interval '29 days'), ('long dead', NULL, now() - interval '31 days')) n(key, delivered_at, dead_at)
            """);
        await using var connections = new StorageConnections(role => (fixture.Database.GetConnectionString(role), false), new());
        await using var housekeeping = new ExpiredDataCleaner(new(connections), new(), TimeProvider.System);
        await housekeeping.DeleteExpiredAsync(default);
        (await fixture.QueryScalarAsync("SELECT string_agg(key, ',' ORDER BY key) FROM outbox WHERE tenant_id = 'sweep'")).ShouldBe("dead,fresh,waits");
    }

    [Fact]
    public async Task DeleteExpired_InputFiles_KeepsPartsOfRetainedArchives()
    {
        await fixture.QueryScalarAsync("""
            INSERT INTO input_files (tenant_id, sha256, size, content, used_at, parts)
            SELECT 'sweep', name, 1, '', now() - days * interval '1 day', parts FROM (VALUES
                ('recent', 1, '{shared}'::text[]), ('old', 40, '{shared,unused}'), ('shared', 40, NULL), ('unused', 40, NULL)) v(name, days, parts)
            """);
        await using var connections = new StorageConnections(role => (fixture.Database.GetConnectionString(role), false), new());
        await using var housekeeping = new ExpiredDataCleaner(new(connections), new(), TimeProvider.System);
        // The parts of an expired archive are deleted in the sweep after the archive itself.
        await housekeeping.DeleteExpiredAsync(default);
        await housekeeping.DeleteExpiredAsync(default);
        (await fixture.QueryScalarAsync("SELECT string_agg(sha256, ',' ORDER BY sha256) FROM input_files")).ShouldBe("recent,shared");
    }

    [Fact]
    public async Task DeleteExpired_AccountStarts_KeepsLast24Hours()
    {
        await fixture.QueryScalarAsync("""
            INSERT INTO account_registries (tenant_id, revision) VALUES ('sweep', 1);
            INSERT INTO accounts (tenant_id, name, account) VALUES ('sweep', 'ci', '{}');
            INSERT INTO account_starts (tenant_id, account, at, hosts)
            SELECT 'sweep', 'ci', now() - n * interval '1 hour', '{}' FROM (VALUES (1), (23), (25), (49)) v(n)
            """);
        await using var connections = new StorageConnections(role => (fixture.Database.GetConnectionString(role), false), new());
        await using var housekeeping = new ExpiredDataCleaner(new(connections), new(), TimeProvider.System);
        await housekeeping.DeleteExpiredAsync(default);
        (await fixture.QueryScalarAsync("SELECT count(*) FROM account_starts WHERE tenant_id = 'sweep'")).ShouldBe(2L);
    }
}
