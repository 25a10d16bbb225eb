using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.Cli.Tests.Terminal;

/// <summary>
/// Compares terminal output with the files in <c>Snapshots</c>. The JSON files there are the API responses. To update
/// the snapshots, run these tests with <c>CAVRA_WRITE_DOCS=1</c>.
/// </summary>
public sealed class TerminalSnapshotTests
{
    private const string Folder = "tests/Cli.Tests/Terminal/Snapshots/";
    private const int ScreenHeight = 24;

    private static readonly Dictionary<string, (string Route, string Command)> Cases = new()
    {
        ["run-list"] = ("GET /api/v1/executions", "run list"),
        ["run-show"] = ("GET /api/v1/executions/3", "run show 3"),
        ["run-preview"] = ("POST /api/v1/executions/preview", "run preview rb-restart-behind-balancer"),
        ["approvals"] = ("GET /api/v1/approvals", "approvals"),
        ["runbook-list"] = ("GET /api/v1/runbooks", "runbook list"),
    };

    public static MatrixTheoryData<string, int> NamesAndWidths => new(Cases.Keys, [80, 120]);

    [Theory]
    [MemberData(nameof(NamesAndWidths))]
    public async Task Command_OnTerminal_MatchesSnapshotAndFitsWidth(string name, int width)
    {
        var output = await RunAsync(name, width);

        GeneratedDocument.CompareOrWrite($"{Folder}{name}.{width}.txt", output).ShouldBeNull(output);
        output.Split('\n').ShouldAllBe(line => line.Length <= width);
    }

    [Fact]
    public async Task RunPreview_SixSteps_FitsOneScreen() => (await RunAsync("run-preview", 80)).Split('\n').Length.ShouldBeLessThan(ScreenHeight);

    [Theory]
    [InlineData("run-list", 30)]
    [InlineData("run-list", 80)]
    [InlineData("runbook-list", 30)]
    [InlineData("runbook-list", 80)]
    public async Task List_AnyWidth_HasOneLinePerRowAndWholeIds(string name, int width)
    {
        var items = JsonElement.Parse(await ReadResponseAsync(name)).GetProperty("items").EnumerateArray().ToList();

        var rows = (await RunAsync(name, width)).Split('\n', StringSplitOptions.RemoveEmptyEntries)[1..];

        rows.Length.ShouldBe(items.Count);
        foreach (var (row, item) in rows.Zip(items))
            row.Split(' ').Where(word => word.StartsWith("rb-", StringComparison.Ordinal))
                .ShouldAllBe(word => word == item.GetProperty("runbook_id").GetString());
    }

    [Fact]
    public async Task RunList_WideOrPiped_HasAllColumnsAndExactTimes()
    {
        var wide = await RunAsync("run-list", 80, "-o", "wide");

        wide.Split('\n')[0].Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .ShouldBe(["ID", "TICKET", "RUNBOOK", "PROFILE", "STATE", "REASON", "STEP", "WORKER", "BY", "CREATED"]);
        wide.ShouldMatch(@"2026-12-2\d \d\d:\d\d:\d\d");
        (await RunAsync("run-list", width: null)).ShouldBe(wide);
    }

    [Fact]
    public void Table_WideCharactersAndLongText_StaysAlignedWithinWidth()
    {
        TableColumnLayout[] columns = [new("ID"), new("TITLE") { IsFreeText = true }, new("LABELS"), new("STATE")];
        string[][] cells = [["a", "b"], [new string('設', 5000), "short"], ["role=web zone=eu-central-1 team=payments", ""], ["ok", "failed"]];

        var layout = new TableLayout(columns, cells, maxWidth: 52);

        layout.FormatRow(0).ShouldBe(["a   設設設設設設設設…   role=web …            ok"]);
        layout.FormatRow(1).ShouldBe(["b   short                                     failed"]);
        layout.HidesDetails.ShouldBeTrue();
    }

    private static Task<string> ReadResponseAsync(string name) => File.ReadAllTextAsync(Path.Combine(GeneratedDocument.Root, Folder + name + ".json"));

    private static async Task<string> RunAsync(string name, int? width, params string[] options)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(Cases[name].Route, await ReadResponseAsync(name))
            .AddResponse("GET /api/v1/executions?state=paused&limit=200&steps=false", """{"items":[]}""");
        var now = new DateTimeOffset(2026, 12, 26, 10, 45, 0, TimeSpan.Zero);
        using var cli = new CliTestHarness(api) { Width = width, Time = new ManualTimeProvider(now) };
        (await cli.RunAsync([.. Cases[name].Command.Split(' '), .. options])).ShouldBe(0, cli.Error);
        return cli.Out.Replace(api.Address, "https://cavra.example", StringComparison.Ordinal).Replace(CliExecutable.Name, "cavra", StringComparison.Ordinal);
    }
}
