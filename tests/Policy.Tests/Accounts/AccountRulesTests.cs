using Cavra.Actors.Accounts;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Tests.Accounts;

public sealed class AccountRulesTests
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);
    private static readonly ServiceAccount Agent = new() { Name = "triage", Kind = AccountKind.Agent, Owner = "olga", Roles = ["operator"] };

    [Theory]
    [InlineData("rb-disk", "rb-disk", true)]
    [InlineData("rb-disk", "rb-disk-2", false)]
    [InlineData("rb-disk-*", "rb-disk-2", true)]
    [InlineData("rb-disk-*", "rb-disk", false)]
    [InlineData("*", "rb-disk", true)]
    [InlineData("rb-DISK", "rb-disk", false)]
    public void Runbook_IsAllowedByIdOrBeginning(string pattern, string runbook, bool isAllowed) =>
        (ServiceAccountRules.CheckAccountScope(Agent with { Runbooks = ["rb-x", pattern] }, runbook, null) is null).ShouldBe(isAllowed);

    [Fact]
    public void Environment_OutsideTheList_IsRefused()
    {
        var account = Agent with { Environments = [TargetEnvironment.Dev] };

        ServiceAccountRules.CheckAccountScope(account, "rb-x", TargetEnvironment.Dev).ShouldBeNull();
        ServiceAccountRules.CheckAccountScope(account, "rb-x", TargetEnvironment.Prod)!.Code.ShouldBe("account_scope");
        ServiceAccountRules.CheckAccountScope(Agent, "rb-x", TargetEnvironment.Prod).ShouldBeNull("an empty list allows all");
    }

    [Fact]
    public void Account_ThatIsDisabledExpiredOrStopped_MayAskNothing()
    {
        var stop = new AgentStop("a loop", "ada", Noon);

        ServiceAccountRules.CheckAccountStatus(Agent, null, Noon).ShouldBeNull();
        ServiceAccountRules.CheckAccountStatus(Agent with { Enabled = false, DisabledReason = "why" }, null, Noon)!.Code.ShouldBe("account_disabled");
        ServiceAccountRules.CheckAccountStatus(Agent with { ExpiresAt = Noon }, null, Noon)!.Code.ShouldBe("account_expired");
        ServiceAccountRules.CheckAccountStatus(Agent with { ExpiresAt = Noon.AddTicks(1) }, null, Noon).ShouldBeNull();
        ServiceAccountRules.CheckAccountStatus(Agent, stop, Noon)!.Code.ShouldBe("agents_stopped");
        ServiceAccountRules.CheckAccountStatus(Agent with { Kind = AccountKind.Account }, stop, Noon).ShouldBeNull("only agents are stopped");
    }
}
