using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Dispatch;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using static Cavra.Actors.Domain.Tests.Dispatch.DispatchTestData;

namespace Cavra.Actors.Domain.Tests.Dispatch;

public class WorkerMatcherTests
{
    public static TheoryData<string, string?> GetRuleCases() => new()
    {
        { "all fits", null },
        { "serves the tenant among others", null },
        { "serves other tenants", "tenant" },
        { "engine inside the host, session for workers", "engine" },
        { "worker, session for the engine inside the host", "engine" },
        { "lacks a capability", "capabilities" },
        { "capability in other case", "capabilities" },
        { "other segment", "network_segment" },
        { "same segment", null },
        { "worker in any segment", null },
        { "other environment", "environment" },
        { "cannot provide the profile", "sandbox_profile" },
        { "declares no profiles", null },
        { "not registered any more", "offline" },
        { "offline", "offline" },
        { "errored", "errored" },
        { "bad 59.999 s ago", "recently_unhealthy" },
        { "bad 60 s ago", null },
        { "draining", "draining" },
        { "no channel", "no_channel" },
        { "too far away", "latency" },
        { "at the latency ceiling", null },
        { "latency unknown", null },
        { "full", "full" },
    };

    [Theory]
    [MemberData(nameof(GetRuleCases))]
    public void B10_FindUnmetRule_EachSituation_ReturnsExpectedRule(string situation, string? rule)
    {
        var (worker, request) = CreateSituation(situation);

        WorkerMatcher.FindUnmetRuleIncludingCapacity(worker, request, T0)?.Rule.ShouldBe(rule);
        if (rule is null) WorkerMatcher.FindUnmetRuleIncludingCapacity(worker, request, T0).ShouldBeNull();
    }

    [Fact]
    public void FindUnmetRule_SeveralRulesFail_ReturnsFirst()
    {
        var worker = CreateWorkerView() with { Capabilities = [], State = WorkerState.Draining, Transport = null, CurrentLoad = 2 };

        WorkerMatcher.FindUnmetRuleIncludingCapacity(worker, CreateDispatchRequest(1, 1, "shell"), T0)!.Value.Rule.ShouldBe("capabilities");
    }

    private static (WorkerView Worker, DispatchRequest Request) CreateSituation(string situation)
    {
        var worker = CreateWorkerView();
        var request = CreateDispatchRequest(1, 1, "shell");
        return situation switch
        {
            "all fits" => (worker, request),
            "serves the tenant among others" => (worker with { Tenants = [new("x"), new("demo")] }, request),
            "serves other tenants" => (worker with { Tenants = [new("x")] }, request),
            "engine inside the host, session for workers" => (worker with { InProcess = true }, request),
            "worker, session for the engine inside the host" => (worker, request with { InProcess = true }),
            "lacks a capability" => (worker, CreateDispatchRequest(1, 1, "shell", "database")),
            "capability in other case" => (worker with { Capabilities = ["SHELL"] }, request),
            "other segment" => (worker, WithRequirements(request, new() { NetworkSegment = "vpc-b" })),
            "same segment" => (worker, WithRequirements(request, new() { NetworkSegment = "vpc-a" })),
            "worker in any segment" => (worker with { NetworkSegment = "any" }, WithRequirements(request, new() { NetworkSegment = "vpc-b" })),
            "other environment" => (worker, request with { Environment = TargetEnvironment.Prod }),
            "cannot provide the profile" => (worker, request with { SandboxProfile = "prod-critical" }),
            "declares no profiles" => (worker with { Sandbox = [] }, request),
            "not registered any more" => (worker with { Registered = false }, request),
            "offline" => (worker with { State = WorkerState.Offline }, request),
            "errored" => (worker with { State = WorkerState.Errored }, request),
            "bad 59.999 s ago" => (worker with { LastBadAt = T0.AddMilliseconds(-59_999) }, request),
            "bad 60 s ago" => (worker with { LastBadAt = T0.AddSeconds(-60) }, request),
            "draining" => (worker with { State = WorkerState.Draining }, request),
            "no channel" => (worker with { Transport = null }, request),
            "too far away" => (worker with { RoundTripMs = 2001 }, WithRequirements(request, new() { MaxLatencyMs = 2000 })),
            "at the latency ceiling" => (worker with { RoundTripMs = 2000 }, WithRequirements(request, new() { MaxLatencyMs = 2000 })),
            "latency unknown" => (worker, WithRequirements(request, new() { MaxLatencyMs = 1 })),
            "full" => (worker with { CurrentLoad = 2 }, request),
            _ => throw new ArgumentOutOfRangeException(nameof(situation), situation, null),
        };
    }

    private static DispatchRequest WithRequirements(DispatchRequest request, WorkerRequirements requirements) =>
        request with { Requirements = requirements };
}
