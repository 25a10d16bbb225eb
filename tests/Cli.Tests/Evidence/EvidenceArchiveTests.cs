using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Evidence.Tests;

namespace Cavra.Actors.Cli.Tests.Evidence;

/// <summary>Tests downloading the evidence archive for a period with <c>cavra evidence archive</c>.</summary>
public sealed class EvidenceArchiveTests : IDisposable
{
    private const string November = "/api/v1/evidence/archive?since=2026-11-01T00%3A00%3A00.000Z&until=2026-12-01T00%3A00%3A00.000Z";

    private readonly Given _given = new();

    public void Dispose() => _given.Dispose();

    [Fact]
    public async Task Month_IsSavedUnderItsDays_AndVerifiesWithThePublicKeyAlone()
    {
        await using var api = (await StandInApi.StartAsync()).OnFile(November, await _given.Archive(7, 8));
        using var cli = new CliRun(api);

        (await cli.RunAsync("evidence", "archive", "--since", "2026-11-01", "--until", "2026-12-01")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("2 runs for tenant demo");
        var key = cli.File("key.pem", _given.Key.PublicKey.Pem);
        (await cli.RunAsync("evidence", "verify", "evidence-2026-11-01-2026-12-01.zip", "--key", key)).ShouldBe(0, cli.Out);
        (await cli.RunAsync("evidence", "archive", "--since", "2026-11-01", "--until", "2026-12-01")).ShouldBe(2);
        cli.Error.ShouldContain("never overwritten");
    }

    [Fact]
    public async Task EnvironmentAndName_AreAskedFor()
    {
        await using var api = (await StandInApi.StartAsync()).OnFile(November + "&environment=prod", await _given.Archive(7));
        using var cli = new CliRun(api);

        (await cli.RunAsync(
            "evidence", "archive", "--since", "2026-11-01T01:00:00+01:00", "--until", "2026-12-01", "--environment", "prod", "-o", "november.zip")).ShouldBe(0, cli.Error);

        File.Exists(Path.Combine(cli.Folder, "november.zip")).ShouldBeTrue();
    }

    [Theory]
    [InlineData("--until", "2026-12-01")]
    [InlineData("--since", "last month")]
    [InlineData("--since", "2026-13-01")]
    [InlineData("--since", "11/01/2026")]
    [InlineData("--since", "2026-11-01", "--until", "2026-11-01")]
    [InlineData("--since", "2026-11-01", "--environment", "production")]
    public async Task WrongUse_IsTwo_AndAsksForNothing(params string[] options)
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliRun(api);

        (await cli.RunAsync(["evidence", "archive", .. options])).ShouldBe(2);

        cli.Error.ShouldNotBeEmpty();
        api.Requests.ShouldBeEmpty();
    }

    [Fact]
    public void TimeAgo_IsTakenFromNow()
    {
        var now = new DateTimeOffset(2026, 12, 1, 12, 0, 0, TimeSpan.Zero);

        TimeArgumentParser.TryParse("30d", now, out var time).ShouldBeTrue();

        time.ShouldBe(new DateTimeOffset(2026, 11, 1, 12, 0, 0, TimeSpan.Zero));
    }
}
