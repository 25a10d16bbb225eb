using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>
/// Runs generated command sequences over SSH, and compares previews, evidence and rollbacks with snapshots of the whole tree.
/// <c>CAVRA_HOST_DIFFERENTIAL=COUNT:SEED</c> sets the number of sequences for each of the four variants.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class HostChangeDifferentialTests(SandboxFixture sandbox, ChangeHostsFixture fixture)
    : IClassFixture<SandboxFixture>, IClassFixture<ChangeHostsFixture>
{
    private const int SequencesPerTree = 10;

    [SshHostsFact]
    public async Task GeneratedSequences_PreviewEqualsChangeAndRollbackEqualsStart()
    {
        var setting = (Environment.GetEnvironmentVariable("CAVRA_HOST_DIFFERENTIAL") ?? (NightlyRun.IsActive ? "60:1" : "3:1")).Split(':')
            .Select(number => int.Parse(number, CultureInfo.InvariantCulture)).ToList();
        (string Host, string? Become)[] variants = [("gnu", null), ("gnu", "root"), ("busybox", null), ("busybox", "root")];

        var faults = await Task.WhenAll(variants.Select((each, index) => RunAsync(each.Host, each.Become, setting[0], (setting[1] * 4) + index)));

        Assert.True(faults.All(list => list.Count == 0), string.Join("\n\n", faults.SelectMany(list => list.Take(15))));
    }

    private async Task<List<string>> RunAsync(string host, string? become, int count, int seed)
    {
        await using var rig = new HostChangeRig(sandbox, await fixture.GetHostsAsync(), host);
        var random = new Random(seed);
        var generator = new FileCommandGenerator(random, become is not null);
        var outcomes = new List<string>();
        var faults = new List<string>();
        TreeSnapshot? start = null;
        for (var index = 0; index < count; index++)
        {
            if (index % SequencesPerTree == 0 || start is null)
            {
                var saved = become is null ? "tmp/cavra-saved-*" : "lib/cavra-saved";
                await rig.ShellAsync($"rm -rf ../../var/{saved}/*; {generator.CreateTreeScript()}");
                start = await TreeSnapshot.TakeAsync(rig, host == "gnu");
            }

            string[] scripts = [.. Enumerable.Range(0, random.Next(4) == 0 ? 2 : 1).Select(_ => generator.CreateScript())];
            try
            {
                outcomes.Add(await RunSequenceAsync(rig, become, scripts, start));
                start.ListDifferences(await TreeSnapshot.TakeAsync(rig, host == "gnu")).ShouldBeEmpty();
            }
            catch (ShouldAssertException error)
            {
                faults.Add($"{host} as {become ?? "deploy"}, sequence {index}: {string.Join(" ; ", scripts)}\n{error.Message}");
                start = null;
            }
        }

        TestContext.Current.TestOutputHelper!.WriteLine($"{host} as {become ?? "deploy"}: {string.Join(", ", outcomes.CountBy(text => text))}");
        if (outcomes.Count(outcome => outcome == "completed") < count / 2)
            faults.Add($"{host}: fewer than half of the sequences completed");
        return faults;
    }

    private static async Task<string> RunSequenceAsync(HostChangeRig rig, string? become, string[] scripts, TreeSnapshot start)
    {
        rig.Plan(become, scripts.Select(script => HostChangeRig.FormatStep(script, "preview: auto"))).ShouldBeNull();
        var previews = new Queue<string>();
        string? predictedFailure = null;
        for (var number = 1; number <= scripts.Length && predictedFailure is null; number++)
        {
            predictedFailure = (await rig.RunAsync(number)).Detail;
            previews.Enqueue(rig.Output);
        }

        // A command that fails halfway must be restored too.
        var isPreviewed = predictedFailure is null && !previews.Any(text => text.StartsWith("Warning", StringComparison.Ordinal));
        if (!isPreviewed)
            rig.Plan(become, scripts.Select(script => HostChangeRig.FormatStep(script)));
        var started = new Stack<int>();
        var outcome = isPreviewed ? "completed" : "not previewed";
        var before = start;
        foreach (var step in rig.Steps.Where(step => !step.IsDryRun))
        {
            var result = await rig.RunAsync(step.Number);
            // The documented limit of previews: an earlier step made private content readable, so the full diff needs a new approval.
            if (result is { Outcome: StepOutcome.NotRun, Reason: StepReason.DigestMismatch } && started.Count > 0 && HidesContent(previews.Peek()))
            {
                outcome = "paused to show private content";
                break;
            }

            result.Reason.ShouldNotBe(StepReason.DigestMismatch, $"{result.Detail}\n{previews.Peek()}{rig.Observer.GetText("status")}");
            if (result.Outcome != StepOutcome.NotRun)
                started.Push(step.Number);
            var after = await TreeSnapshot.TakeAsync(rig);
            CompareChanges(rig, before, after, isPreviewed && result.Outcome == StepOutcome.Succeeded ? previews.Dequeue() : null);
            before = after;
            if (result.Outcome == StepOutcome.Succeeded)
                continue;
            outcome = result.Outcome == StepOutcome.NotRun ? "refused" : "command failed";
            break;
        }

        if (predictedFailure is not null)
            outcome.ShouldBeOneOf(["refused", "command failed"], predictedFailure);
        foreach (var number in started)
            (await rig.RollBackAsync(number)).Detail.ShouldBeNull(rig.Output);
        return outcome;
    }

    /// <summary>The step has verified its preview against the recorded states, so those must be the real ones, and must cover every change.</summary>
    private static void CompareChanges(HostChangeRig rig, TreeSnapshot before, TreeSnapshot after, string? preview)
    {
        var records = rig.Observer.Chunks.Select(chunk => chunk.FileChange).OfType<FileChangeRecord>()
            .ToDictionary(record => record.Path[(rig.Folder.Length + 1)..]);
        foreach (var (name, record) in records)
        {
            FormatState(record.Before).ShouldBe(before.Entries.GetValueOrDefault(name)?.State, name);
            FormatState(record.After).ShouldBe(after.Entries.GetValueOrDefault(name)?.State, name);
        }

        var shown = preview?.Split('\n').Where(line => line.Split(' ')[0] is "create" or "update" or "delete" or "rename")
            .SelectMany(line => line.Split(" (and its")[0].Split(" to /")).Select(part => part.Split(rig.Folder[1..] + "/")[1]).ToList();
        foreach (var name in before.Entries.Keys.Union(after.Entries.Keys))
        {
            var old = before.Entries.GetValueOrDefault(name);
            if (old?.State == after.Entries.GetValueOrDefault(name)?.State)
                continue;
            var names = (old?.Names ?? name).Split('|');
            names.Any(records.ContainsKey).ShouldBeTrue($"{name} is not in the evidence");
            var linkedNames = names.Concat((after.Entries.GetValueOrDefault(name)?.Names ?? name).Split('|'));
            (shown is null || linkedNames.Any(shown.Contains)).ShouldBeTrue($"{name} is not in the preview:\n{preview}");
        }
    }

    private static bool HidesContent(string preview) => preview.Contains("content not shown", StringComparison.Ordinal);

    private static string? FormatState(FileVersion version)
    {
        var ids = version.Owner?.Split(':').Select(name => name switch { "root" => "0", "deploy" => ChangeHostsFixture.DeployId, _ => "65534" });
        return ids is null ? null : $"{version.Type[0]} {version.Mode!.TrimStart('0')} {string.Join(':', ids)} {version.Sha256}{version.Target}";
    }
}
