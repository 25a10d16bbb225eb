using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Evidence.Tests;

namespace Cavra.Actors.Cli.Tests.Evidence;

/// <summary>Tests downloading the evidence archive for a period with <c>cavra evidence archive</c>.</summary>
public sealed class EvidenceArchiveCommandTests : IDisposable
{
    private const string NovemberArchivePath = "/api/v1/evidence/archive?since=2026-11-01T00%3A00%3A00.000Z&until=2026-12-01T00%3A00%3A00.000Z";

    private readonly EvidenceFixture _evidence = new();

    public void Dispose() => _evidence.Dispose();

    [Fact]
    public async Task EvidenceArchive_DateRange_SavesVerifiableFileNamedByDates()
    {
        await using var api = (await StandInApi.StartAsync()).AddFile(NovemberArchivePath, await _evidence.CreateArchiveAsync(7, 8));
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("evidence", "archive", "--since", "2026-11-01", "--until", "2026-12-01")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("2 runs for tenant demo");
        var keyFile = cli.WriteFile("key.pem", _evidence.Key.PublicKey.Pem);
        (await cli.RunAsync("evidence", "verify", "evidence-2026-11-01-2026-12-01.zip", "--key", keyFile)).ShouldBe(0, cli.Out);
        (await cli.RunAsync("evidence", "archive", "--since", "2026-11-01", "--until", "2026-12-01")).ShouldBe(2);
        cli.Error.ShouldContain("never overwritten");
    }

    [Fact]
    public async Task EvidenceArchive_EnvironmentAndOutputOptions_AreApplied()
    {
        await using var api = (await StandInApi.StartAsync()).AddFile(NovemberArchivePath + "&environment=prod", await _evidence.CreateArchiveAsync(7));
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(
            "evidence", "archive", "--since", "2026-11-01T01:00:00+01:00", "--until", "2026-12-01", "--environment", "prod", "-o", "november.zip")).ShouldBe(0, cli.Error);

        File.Exists(Path.Combine(cli.Folder, "november.zip")).ShouldBeTrue();
    }

    [Theory]
    [InlineData(true, "2", @"^(\r\e\[KExporting evidence: [0-2] of 2 runs \(\d+%\), 0\.0 MiB)+\r\e\[K$")]
    [InlineData(true, "many", @"^(\r\e\[KExporting evidence: 0\.0 MiB)+\r\e\[K$")]
    [InlineData(false, "2", "^$")]
    public async Task EvidenceArchive_Progress_IsShownOnlyOnTerminalAndErased(bool isTerminal, string runCount, string expectedError)
    {
        await using var api = (await StandInApi.StartAsync()).AddFile(NovemberArchivePath, await _evidence.CreateArchiveAsync(7, 8));
        api.FileHeaders["X-Cavra-Run-Count"] = runCount;
        using var cli = new CliTestHarness(api) { IsTerminal = true, IsErrorTerminal = isTerminal };

        (await cli.RunAsync("evidence", "archive", "--since", "2026-11-01", "--until", "2026-12-01")).ShouldBe(0, cli.Error);

        cli.Error.ShouldMatch(expectedError);
        cli.Out.ShouldNotContain("Exporting");
    }

    [Theory]
    [InlineData(true, "failed during the download")]
    [InlineData(false, "not a complete ZIP file")]
    public async Task EvidenceArchive_ResponseEndsEarly_SavesNothing(bool isConnectionLost, string expectedError)
    {
        var archive = await _evidence.CreateArchiveAsync(7, 8);
        await using var api = (await StandInApi.StartAsync()).AddFile(NovemberArchivePath, archive[..^100], isConnectionLost);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("evidence", "archive", "--since", "2026-11-01", "--until", "2026-12-01")).ShouldBe(1);

        cli.Error.ShouldContain(expectedError);
        Directory.EnumerateFiles(cli.Folder).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("--until", "2026-12-01")]
    [InlineData("--since", "last month")]
    [InlineData("--since", "2026-13-01")]
    [InlineData("--since", "11/01/2026")]
    [InlineData("--since", "2026-11-01", "--until", "2026-11-01")]
    [InlineData("--since", "2026-11-01", "--environment", "production")]
    public async Task EvidenceArchive_InvalidOptions_ExitsWith2WithoutRequest(params string[] options)
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(["evidence", "archive", .. options])).ShouldBe(2);

        cli.Error.ShouldNotBeEmpty();
        api.Requests.ShouldBeEmpty();
    }

    [Fact]
    public void TimeArgumentParser_Duration_SubtractsFromNow()
    {
        var now = new DateTimeOffset(2026, 12, 1, 12, 0, 0, TimeSpan.Zero);

        TimeArgumentParser.TryParse("30d", now, out var time).ShouldBeTrue();

        time.ShouldBe(new DateTimeOffset(2026, 11, 1, 12, 0, 0, TimeSpan.Zero));
    }
}
