using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Workers;

namespace Cavra.Actors.ApiHost.Tests.Releases;

public sealed class StoredPlanCapabilityTests
{
    [Theory]
    [InlineData("10")]
    [InlineData("11")]
    [InlineData("12")]
    public async Task F04_ReadPlan_RecordedPlan_NeedsOnlyWhatWorkersOfferAndKeepsItsDigests(string format)
    {
        string[] configured = ["shell", "postgres", "openssl", WorkerPresetRules.Capability];
        var offered = WorkerCapabilityResolver.BuiltInCapabilities.Select(capability => capability.Name).Concat(configured).ToList();
        var changedCount = 0;

        foreach (var recorded in RecordedPlan.ReadAll(Path.Combine(WorkingCopy.Root, "tests/Stored", format, RecordedPlan.FileName)))
        {
            if (recorded.ReadPlan() is not { } stored)
                continue;
            using var json = new MemoryStream(Encoding.UTF8.GetBytes(recorded.Reply["plan"]!.ToJsonString()));

            var plan = await PlanJson.ReadPlanAsync(json, CancellationToken.None);

            var needsStandardWorker = stored.Requirements.Capabilities.Except(offered).Any();
            string[] added = needsStandardWorker ? [StandardWorker.Capability] : [];
            plan.Requirements.Capabilities.ShouldBe(stored.Requirements.Capabilities.Intersect(offered).Concat(added), ignoreOrder: true);
            PlanJson.ComputeDigest(plan with { Requirements = stored.Requirements }).ShouldBe(PlanJson.ComputeDigest(stored));
            changedCount += added.Length;
        }

        changedCount.ShouldBePositive();
    }
}
