using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Channel;

/// <summary>The steps of a plan are sent once per channel, and both ends evict cached plans in the same way.</summary>
public sealed class ChannelPlanCacheTests
{
    private readonly ChannelPlanCache _sender = new();
    private readonly ChannelPlanCache _receiver = new();

    [Fact]
    public void OmitCachedSteps_PlanAlreadySent_OmitsSteps()
    {
        var frame = CreateAssignFrame("one");
        SendThroughCaches(frame).RunbookSteps.ShouldBe(frame.RunbookSteps);
        _sender.OmitCachedSteps(frame).RunbookSteps.ShouldBeEmpty();
        SendThroughCaches(frame).RunbookSteps.ShouldBe(frame.RunbookSteps);
    }

    [Fact]
    public void RestoreCachedSteps_MorePlansThanCapacity_ReturnsAllSteps()
    {
        var frames = Enumerable.Range(0, ChannelPlanCache.MaxCachedPlans + 5).Select(n => CreateAssignFrame($"plan-{n}")).ToList();
        foreach (var frame in frames.Concat(frames))
            SendThroughCaches(frame).RunbookSteps.ShouldBe(frame.RunbookSteps);
    }

    [Fact]
    public void OmitCachedSteps_DifferentStepsWithSameDigest_SendsSteps()
    {
        SendThroughCaches(CreateAssignFrame("one"));
        var other = CreateAssignFrame("one");
        SendThroughCaches(other).RunbookSteps.ShouldBe(other.RunbookSteps);
    }

    [Fact]
    public void Clear_ReceiverMissedPlan_ResendsSteps()
    {
        var frame = CreateAssignFrame("one");
        _sender.OmitCachedSteps(frame);
        SendThroughCaches(frame).RunbookSteps.ShouldBeEmpty();
        _sender.Clear();
        SendThroughCaches(frame).RunbookSteps.ShouldBe(frame.RunbookSteps);
    }

    private AssignFrame SendThroughCaches(AssignFrame frame) => _receiver.RestoreCachedSteps(_sender.OmitCachedSteps(frame));

    private static AssignFrame CreateAssignFrame(string planDigest) =>
        OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "true")) with { PlanDigest = planDigest };
}
