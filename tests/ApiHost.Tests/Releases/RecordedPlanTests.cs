using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.ApiHost.Tests.Releases;

/// <summary>Compares the planner and the host scripts with those of releases (<c>tests/Stored/README.md</c>).</summary>
[Collection(ApiCollection.Name), Trait("Tier", "Slow")]
public sealed class RecordedPlanTests(ApiFixture fixture)
{
    private static readonly string Stored = Path.Combine(WorkingCopy.Root, "tests/Stored");

    private readonly RecordedRequestPlanner _planner = new(fixture.Host);

    private static IEnumerable<string> Recordings =>
        Directory.GetFiles(Stored, RecordedPlan.FileName, SearchOption.AllDirectories).Order(StringComparer.Ordinal);

    [Fact]
    public async Task RecordRelease_SameRequests_DifferOnlyAsListed()
    {
        if (Environment.GetEnvironmentVariable("CAVRA_RECORD_FORMAT") is { } level)
            await RecordAsync(Path.Combine(Stored, level, RecordedPlan.FileName));
        var differences = new StringBuilder("# How today's plans differ from those of the latest release. See README.md.\n");

        foreach (var recorded in RecordedPlan.ReadAll(Recordings.Last()))
            differences.Append(JsonDifferences.Describe(recorded.Input, recorded.Reply, await _planner.PlanAsync(recorded.Input)));

        GeneratedDocument.CompareOrWrite("tests/Stored/plan-differences.txt", differences.ToString()).ShouldBeNull();
    }

    [Fact]
    public void HostScripts_ChangedSinceLatestRelease_HaveANewFormat()
    {
        var latest = Recordings.Last();
        var releasedFormat = int.Parse(Path.GetFileName(Path.GetDirectoryName(latest))!, CultureInfo.InvariantCulture);
        var plans = RecordedPlan.ReadAll(latest);

        var changed = plans.SelectMany(plan => plan.ListCurrentScripts().Except(plan.Scripts).Select(script => $"{plan.Input}: {script}")).ToList();

        plans.SelectMany(plan => plan.Scripts).ShouldNotBeEmpty();
        (changed.Count == 0 || FormatLevel.Newest > releasedFormat).ShouldBeTrue(
            $"{changed.Count} host scripts differ from those of format {releasedFormat}, such as {changed.FirstOrDefault()}. Hosts would reject "
            + $"the logins of that release's workers. Raise FormatLevel.Newest to {releasedFormat + 1}, or revert the change.");
    }

    [Fact]
    public void ReleasedPlan_KeepsItsDigests()
    {
        foreach (var recorded in Recordings.SelectMany(RecordedPlan.ReadAll))
        {
            if (recorded.ReadPlan() is not { } plan)
                continue;
            var origin = new StepOrigin(plan.RunbookId, plan.RunbookVersion, plan.RunbookDigest, plan.EnvironmentProfile);
            plan.Steps.Select(step => (StepDigest.ComputeForStep(step, origin), StepDigest.ComputeForRollback(step, origin)))
                .ShouldBe(plan.Steps.Select(step => (step.Digest, step.RollbackDigest)), recorded.Input.ToString());
        }
    }

    private async Task RecordAsync(string path)
    {
        var plans = new List<RecordedPlan>();
        foreach (var input in PlanInput.ListAll())
        {
            var plan = new RecordedPlan(input, await _planner.PlanAsync(input), []);
            plans.Add(plan with { Scripts = [.. plan.ListCurrentScripts()] });
        }

        RecordedPlan.WriteAll(path, plans);
    }
}
