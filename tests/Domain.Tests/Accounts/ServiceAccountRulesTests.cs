using Cavra.Actors.Accounts;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Tests.Accounts;

public sealed class ServiceAccountRulesTests
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);
    private static readonly ServiceAccount AiAgent = new() { Name = "triage", Kind = AccountKind.Agent, Owner = "olga", Roles = ["operator"] };

    [Theory]
    [InlineData("rb-disk", "rb-disk", true)]
    [InlineData("rb-disk", "rb-disk-2", false)]
    [InlineData("rb-disk-*", "rb-disk-2", true)]
    [InlineData("rb-disk-*", "rb-disk", false)]
    [InlineData("*", "rb-disk", true)]
    [InlineData("rb-DISK", "rb-disk", false)]
    public void CheckAccountScope_RunbookPattern_MatchesByIdOrPrefix(string pattern, string runbook, bool isAllowed) =>
        (ServiceAccountRules.CheckAccountScope(AiAgent with { Runbooks = ["rb-x", pattern] }, runbook, null) is null).ShouldBe(isAllowed);

    [Fact]
    public void CheckAccountScope_UnlistedEnvironment_ReturnsRefusal()
    {
        var account = AiAgent with { Environments = [TargetEnvironment.Dev] };

        ServiceAccountRules.CheckAccountScope(account, "rb-x", TargetEnvironment.Dev).ShouldBeNull();
        ServiceAccountRules.CheckAccountScope(account, "rb-x", TargetEnvironment.Prod)!.Code.ShouldBe("account_scope");
        ServiceAccountRules.CheckAccountScope(AiAgent, "rb-x", TargetEnvironment.Prod).ShouldBeNull("an empty list allows all");
    }

    [Fact]
    public void CheckAccountStatus_DisabledExpiredOrStopped_ReturnsRefusal()
    {
        var aiAgentStop = new AgentStop("a loop", "ada", Noon);

        ServiceAccountRules.CheckAccountStatus(AiAgent, null, Noon).ShouldBeNull();
        ServiceAccountRules.CheckAccountStatus(AiAgent with { Enabled = false, DisabledReason = "why" }, null, Noon)!.Code.ShouldBe("account_disabled");
        ServiceAccountRules.CheckAccountStatus(AiAgent with { ExpiresAt = Noon }, null, Noon)!.Code.ShouldBe("account_expired");
        ServiceAccountRules.CheckAccountStatus(AiAgent with { ExpiresAt = Noon.AddTicks(1) }, null, Noon).ShouldBeNull();
        ServiceAccountRules.CheckAccountStatus(AiAgent, aiAgentStop, Noon)!.Code.ShouldBe("agents_stopped");
        ServiceAccountRules.CheckAccountStatus(AiAgent with { Kind = AccountKind.Account }, aiAgentStop, Noon).ShouldBeNull("only agents are stopped");
    }
}
