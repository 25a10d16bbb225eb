using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.SystemTests.Compatibility;

/// <summary>Compares routes, MCP tools, metrics and tables with recordings of earlier releases (<c>tests/Stored/README.md</c>).</summary>
[Trait("Tier", "Slow")]
public sealed class InterfaceTests
{
    private const string FileName = "interfaces.txt";

    [Fact]
    public async Task NamesOfEveryRecordedRelease_AreStillThere_AndBriefAnswersStayBrief()
    {
        await using var installation = await StartAsync(RunningCluster.Programs);
        using var recorder = new InterfaceRecorder(installation);

        var current = await recorder.RecordAsync();

        var recordings = StoredFormats.All.Select(folder => Path.Combine(folder, FileName)).Where(File.Exists).ToList();
        recordings.Count.ShouldBeGreaterThanOrEqualTo(2);
        recordings.SelectMany(file => InterfaceSnapshot.Parse(File.ReadLines(file)).FindMissingIn(current).Select(what => $"{file}: {what}"))
            .ShouldBeEmpty();
        (await recorder.CallToolAsync("find_runbooks", new() { ["full"] = false })).ShouldNotContain("step_count");
        (await recorder.CallToolAsync("list_runs", new() { ["full"] = false })).ShouldNotContain("exit_code");
        (await recorder.CallToolAsync("preview_run", new() { ["runbook_id"] = "rb-recorded", ["ticket_id"] = "T-3", ["full"] = false }))
            .ShouldNotContain("rollback_plan");
    }

    [Fact]
    public async Task RecordInterfaces_OfTheFormerRelease_WritesItsRecording()
    {
        var (programs, format) = (Environment.GetEnvironmentVariable("CAVRA_FORMER"), Environment.GetEnvironmentVariable("CAVRA_RECORD_FORMAT"));
        Assert.SkipWhen(programs is null || format is null, "runs only to record a release: set CAVRA_FORMER and CAVRA_RECORD_FORMAT");
        await using var installation = await StartAsync(programs);
        using var recorder = new InterfaceRecorder(installation);

        var recorded = await recorder.RecordAsync();

        var folder = Directory.CreateDirectory(Path.Combine(GeneratedDocument.Root, "tests", "Stored", format));
        await File.WriteAllLinesAsync(Path.Combine(folder.FullName, FileName), recorded.FormatLines());
    }

    private static Task<RunningInstallation> StartAsync(string programs) => RunningInstallation.Start(
        programs, Directory.CreateTempSubdirectory("cavra-").FullName, workers: 1, started: 1,
        new Dictionary<string, string> { ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamples });
}
