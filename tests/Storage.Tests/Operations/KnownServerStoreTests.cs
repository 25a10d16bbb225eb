using Cavra.Actors.Operations;

namespace Cavra.Actors.Storage.Tests.Operations;

public sealed class KnownServerStoreTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    [Fact]
    public async Task Report_SilentServers_AreMissingAndOnlyContainersAreForgotten()
    {
        var servers = fixture.Storage.Servers;
        var machine = new KnownServer("machine", "Both", "192.0.2.1", ImmutableSortedDictionary<string, string>.Empty.Add("CAVRA_ISSUER", "1f"), true);
        await servers.ReportAsync(machine, CancellationToken.None);
        await servers.ReportAsync(machine with { Name = "pod", IsPermanent = false }, CancellationToken.None);
        await fixture.Database.ExecuteAsync("UPDATE known_servers SET seen_at = now() - interval '2 days'");

        await servers.ReportAsync(machine with { Name = "running" }, CancellationToken.None);

        var listed = await servers.ListAsync(CancellationToken.None);
        listed.Select(server => (server.Name, server.IsMissing)).ShouldBe([("machine", true), ("running", false)]);
        listed[0].Settings.ShouldBe(machine.Settings);
    }

    [Fact]
    public async Task IsTimelineHidden_WalFunctionsRevoked_IsTrue()
    {
        (await fixture.Storage.Servers.IsTimelineHiddenAsync(CancellationToken.None)).ShouldBeFalse();

        await fixture.Database.ExecuteAsync("REVOKE EXECUTE ON FUNCTION pg_walfile_name FROM PUBLIC");

        (await fixture.Storage.Servers.IsTimelineHiddenAsync(CancellationToken.None)).ShouldBeTrue();
    }
}
