using Cavra.Actors.Changes;
using Cavra.Actors.Identity;
using Cavra.Actors.Storage.Changes;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Tests.Changes;

/// <summary>Tests reading recent changes from the audit log.</summary>
public sealed class RecentChangeReaderTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly DateTimeOffset Noon = new(2026, 3, 10, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task GetChangesSince_MixedAuditEntries_ReturnsEachChangedObjectOnce()
    {
        var tenant = new TenantId("changes");
        await WriteAuditEntryAsync(tenant, 0, "session.create", "session:1");
        await WriteAuditEntryAsync(tenant, 2, "session.cancel", "session:2");
        await WriteAuditEntryAsync(tenant, 3, "session.completed", "session:2");
        await WriteAuditEntryAsync(tenant, 4, "session.cancel", "session:3", "already_ended");
        await WriteAuditEntryAsync(tenant, 5, "evidence.read", "session:4");
        await WriteAuditEntryAsync(tenant, 6, "runbook.put", "disk-full@3");
        await WriteAuditEntryAsync(tenant, 7, "approval.decide", "appr-2-1");
        await WriteAuditEntryAsync(new("others"), 8, "session.create", "session:9");
        await WriteAuditEntryAsync(new("system"), 9, "worker.observe", "w-shared");

        var recent = await fixture.Storage.Changes.GetChangesSinceAsync(tenant, Noon.AddMinutes(1), default);

        recent.IsComplete.ShouldBeTrue();
        recent.Changes.ShouldBe(
            [
                new Change("run", "2", Noon.AddMinutes(3)), new("runbook", "disk-full", Noon.AddMinutes(6)),
                new("approval", "appr-2-1", Noon.AddMinutes(7)), new("worker", null, Noon.AddMinutes(9)),
            ],
            ignoreOrder: true);
    }

    [Fact]
    public async Task GetChangesSince_MoreThanMaxRows_ReportsIncomplete()
    {
        var tenant = new TenantId("many");
        for (var n = 0; n < 5; n++) await WriteAuditEntryAsync(tenant, n, "host.put", $"h{n}");
        await using var connections = new StorageConnections(role => (fixture.Database.GetConnectionString(role), false), new());

        var recent = await new RecentChangeReader(new(connections), maxRows: 3).GetChangesSinceAsync(tenant, Noon.AddMinutes(-1), default);

        (recent.IsComplete, recent.Changes.Count(c => c.Type == "host")).ShouldBe((false, 3));
    }

    private Task WriteAuditEntryAsync(TenantId tenant, int minute, string action, string target, string outcome = "ok") =>
        fixture.Storage.Audit.WriteEntryAsync(new(Noon.AddMinutes(minute), "olga", tenant, action, target, outcome, null, null), default);
}
