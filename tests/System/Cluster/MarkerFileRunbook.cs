using Cavra.Actors.SystemTests.History;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>
/// A three-step runbook in which each step appends a line to its own marker file, so that a step that runs twice is detected.
/// </summary>
internal sealed class MarkerFileRunbook
{
    private readonly RunningCluster _cluster;
    private readonly string _folder;

    private MarkerFileRunbook(RunningCluster cluster, string folder) => (_cluster, _folder) = (cluster, folder);

    /// <summary>Uploads the runbook. Each session must pass a unique <c>mark</c> input.</summary>
    public static async Task<MarkerFileRunbook> UploadRunbookAsync(
        RunningCluster cluster, RetryingSessionClient client, string runbook, string capability = "shell", string seconds = "0.3")
    {
        var marks = Path.Combine(cluster.Data.Root, runbook);
        Directory.CreateDirectory(marks);
        File.SetUnixFileMode(marks, (UnixFileMode)0b111_111_111);
        await client.PutRunbookAsync(runbook, $$$"""
            runbook_id: {{{runbook}}}
            title: Three steps that leave a mark each
            owner: sre
            environments: [dev]
            worker_requirements: {capabilities: [{{{capability}}}], network_segment: any}
            inputs:
              - {name: mark, type: string, required: true, pattern: "^[a-z0-9]+$"}
            steps:
              - {name: one, command: ["/bin/sh", "-c", "echo ran >> $0; sleep {{{seconds}}}", "{{{marks}}}/{{inputs.mark}}-1"], writable: ["{{{marks}}}"], confidence_score: 0.99}
              - {name: two, command: ["/bin/sh", "-c", "echo ran >> $0; sleep {{{seconds}}}", "{{{marks}}}/{{inputs.mark}}-2"], writable: ["{{{marks}}}"], confidence_score: 0.99}
              - {name: three, command: ["/bin/sh", "-c", "echo ran >> $0; sleep {{{seconds}}}", "{{{marks}}}/{{inputs.mark}}-3"], writable: ["{{{marks}}}"], confidence_score: 0.99}
            """);
        return new(cluster, marks);
    }

    /// <summary>Waits until the given number of steps have started across all sessions.</summary>
    public async Task WaitForStepsStartedAsync(int stepCount)
    {
        var poller = new Poller(TimeSpan.FromMinutes(4), TimeSpan.FromMilliseconds(50));
        await poller.UntilAsync(() => Directory.GetFiles(_folder).Length >= stepCount, $"{stepCount} steps to start");
    }

    /// <summary>Asserts that every step of the given number of sessions ran exactly once, and that the stored history is valid.</summary>
    public async Task AssertEachStepRanOnceAsync(int sessionCount)
    {
        Directory.GetFiles(_folder).Length.ShouldBe(sessionCount * 3);
        await AssertNoStepRanTwiceAsync();
    }

    /// <summary>Asserts that no step ran twice, even in unfinished sessions, and that the stored history is valid.</summary>
    public async Task AssertNoStepRanTwiceAsync()
    {
        await StoredHistoryChecker.AssertHistoryValidAsync(_cluster.ConnectionString);
        foreach (var file in Directory.GetFiles(_folder)) File.ReadAllLines(file).Length.ShouldBe(1, $"{file} was written by a step that ran twice");
    }
}
