using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Operations;

namespace Cavra.Actors.Storage.Tests.Operations;

/// <summary>Tests filtering and paging of the audit log.</summary>
public sealed class AuditLogSearcherTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly DateTimeOffset Noon = new(2026, 3, 10, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task Search_EachFilter_ReturnsOnlyMatchingEntries()
    {
        var tenant = new TenantId("filters");
        await WriteAuditEntryAsync(tenant, 0, "olga", "session.create", "session:1", "ok", "INC-7, 100 % full");
        await WriteAuditEntryAsync(tenant, 1, "olga", "session.cancel", "session:1", "already_ended");
        await WriteAuditEntryAsync(tenant, 2, "omar", "runbook.put", "runbook:rb_x", "ok");
        await WriteAuditEntryAsync(new("others"), 3, "olga", "session.create", "session:9", "ok");

        (await SearchAllActionsAsync(tenant, new())).ShouldBe(["runbook.put", "session.cancel", "session.create"]);
        (await SearchAllActionsAsync(tenant, new() { Actor = "olga" })).ShouldBe(["session.cancel", "session.create"]);
        (await SearchAllActionsAsync(tenant, new() { Actor = "ol" })).ShouldBeEmpty();
        (await SearchAllActionsAsync(tenant, new() { Action = "session.*" })).ShouldBe(["session.cancel", "session.create"]);
        (await SearchAllActionsAsync(tenant, new() { Object = "session:1", Refused = true })).ShouldBe(["session.cancel"]);
        (await SearchAllActionsAsync(tenant, new() { Refused = false })).ShouldBe(["runbook.put", "session.create"]);
        (await SearchAllActionsAsync(tenant, new() { Text = "inc-7" })).ShouldBe(["session.create"]);
        (await SearchAllActionsAsync(tenant, new() { Since = Noon.AddMinutes(1), Until = Noon.AddMinutes(2) })).ShouldBe(["session.cancel"]);
        // SQL wildcard characters are matched literally.
        (await SearchAllActionsAsync(tenant, new() { Text = "100 %" })).ShouldBe(["session.create"]);
        (await SearchAllActionsAsync(tenant, new() { Text = "100_%" })).ShouldBeEmpty();
        (await SearchAllActionsAsync(tenant, new() { Object = "runbook:rb%" })).ShouldBeEmpty();
        (await SearchAllActionsAsync(tenant, new() { Object = "session_1*" })).ShouldBeEmpty();
    }

    [Fact]
    public async Task Search_SameTimestampAcrossPages_ReturnsEachEntryOnce()
    {
        var tenant = new TenantId("instant");
        for (var n = 0; n < 7; n++) await WriteAuditEntryAsync(tenant, 0, "olga", $"a{n}", "x", "ok");

        (await SearchAllActionsAsync(tenant, new(), limit: 2)).ShouldBe(["a6", "a5", "a4", "a3", "a2", "a1", "a0"]);
    }

    [Fact]
    public async Task Search_MatchBeyondScanLimit_IsFoundOnLaterPage()
    {
        var tenant = new TenantId("rare");
        await WriteAuditEntryAsync(tenant, 0, "olga", "rare", "x", "ok");
        for (var n = 1; n <= 10; n++) await WriteAuditEntryAsync(tenant, n, "olga", "usual", "x", "ok");
        await using var connections = new StorageConnections(role => (fixture.Database.GetConnectionString(role), false), new());
        var search = new AuditLogSearcher(new(connections), maxScanned: 4);

        var first = await search.SearchAsync(tenant, new() { Action = "rare" }, 50, null, default);

        (first.Items.Length, first.NextCursor is null).ShouldBe((0, false));
        var second = await search.SearchAsync(tenant, new() { Action = "rare" }, 50, first.NextCursor, default);
        (await search.SearchAsync(tenant, new() { Action = "rare" }, 50, second.NextCursor, default)).Items.ShouldHaveSingleItem();
    }

    [Theory]
    [InlineData("!")]
    [InlineData("MTI")]
    [InlineData("OTk5OTk5OTk5OTk5OTk5OTk5OXwx")]
    public Task Search_InvalidCursor_ThrowsBadCursor(string cursor) => Should.ThrowAsync<BadCursorException>(() =>
        fixture.Storage.AuditSearch.SearchAsync(new("demo"), new(), 1, cursor, default));

    private Task WriteAuditEntryAsync(
        TenantId tenant, int minute, string actor, string action, string target, string outcome, string? detail = null) =>
        fixture.Storage.Audit.WriteEntryAsync(new(Noon.AddMinutes(minute), actor, tenant, action, target, outcome, null, null, detail), default);

    private async Task<List<string>> SearchAllActionsAsync(TenantId tenant, AuditFilter filter, int limit = 50)
    {
        var (actions, cursor) = (new List<string>(), (string?)null);
        do
        {
            var page = await fixture.Storage.AuditSearch.SearchAsync(tenant, filter, limit, cursor, default);
            actions.AddRange(page.Items.Select(e => e.Action));
            cursor = page.NextCursor;
        }
        while (cursor is not null);
        return actions;
    }
}
