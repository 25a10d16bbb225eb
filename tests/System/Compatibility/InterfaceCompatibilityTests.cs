using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.SystemTests.Compatibility;

/// <summary>Compares routes, MCP tools, metrics and tables with recordings of earlier releases (<c>tests/Stored/README.md</c>).</summary>
[Trait("Tier", "Slow")]
public sealed class InterfaceCompatibilityTests
{
    private const string FileName = "interfaces.txt";

    [Fact]
    public async Task Interfaces_ComparedWithRecordedReleases_KeepEveryName()
    {
        await using var installation = await StartInstallationAsync(RunningCluster.BinariesRoot);
        using var recorder = new InterfaceRecorder(installation);

        var current = await recorder.RecordSnapshotAsync();

        var recordings = StoredFormats.AllFolders.Select(folder => Path.Combine(folder, FileName)).Where(File.Exists).ToList();
        recordings.Count.ShouldBeGreaterThanOrEqualTo(2);
        recordings.SelectMany(file => InterfaceSnapshot.Parse(File.ReadLines(file)).FindMissingIn(current).Select(difference => $"{file}: {difference}"))
            .ShouldBeEmpty();
        (await recorder.CallToolAsync("find_runbooks", new() { ["full"] = false })).ShouldNotContain("step_count");
        (await recorder.CallToolAsync("list_runs", new() { ["full"] = false })).ShouldNotContain("\"exit_code\":");
        (await recorder.CallToolAsync("preview_run", new() { ["runbook_id"] = "rb-recorded", ["ticket_id"] = "T-3", ["full"] = false }))
            .ShouldNotContain("rollback_plan");
    }

    [Fact]
    public async Task RecordInterfaces_FormerRelease_WritesRecording()
    {
        var (programs, format) = (Environment.GetEnvironmentVariable("CAVRA_FORMER"), Environment.GetEnvironmentVariable("CAVRA_RECORD_FORMAT"));
        Assert.SkipWhen(programs is null || format is null, "runs only to record a release: set CAVRA_FORMER and CAVRA_RECORD_FORMAT");
        await using var installation = await StartInstallationAsync(programs);
        using var recorder = new InterfaceRecorder(installation);

        var recorded = await recorder.RecordSnapshotAsync();

        var folder = Directory.CreateDirectory(Path.Combine(GeneratedDocument.Root, "tests", "Stored", format));
        await File.WriteAllLinesAsync(Path.Combine(folder.FullName, FileName), recorded.FormatLines());
    }

    private static Task<RunningInstallation> StartInstallationAsync(string programs) => RunningInstallation.StartAsync(
        programs, Directory.CreateTempSubdirectory("cavra-").FullName, workerCount: 1, startedWorkerCount: 1,
        new Dictionary<string, string> { ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath });
}
