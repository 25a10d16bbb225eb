using Cavra.Actors.ApiHost.Tests.Support;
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
    public void ReleasedPlan_KeepsItsDigests_AndItsWorkersScriptsAreAllowed()
    {
        var plans = Recordings.SelectMany(RecordedPlan.ReadAll).ToList();

        plans.SelectMany(recorded => recorded.Scripts).ShouldNotBeEmpty();
        foreach (var recorded in plans)
        {
            recorded.Scripts.Except(recorded.ListAllowedScripts()).ShouldBeEmpty(recorded.Input.ToString());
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
            plans.Add(plan with { Scripts = [.. plan.ListOwnScripts()] });
        }

        RecordedPlan.WriteAll(path, plans);
    }
}
