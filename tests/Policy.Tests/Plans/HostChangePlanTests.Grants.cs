using Cavra.Actors.Grants;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Plans;

public sealed partial class HostChangePlanTests
{
    [Fact]
    public void Compile_UpgradeAddsTheHomeGuard_KeepsAStandingApproval()
    {
        var step = FormatStep("chmod 750 /home/deploy", "rollback: auto");
        var approved = new PlanReply { Plan = Compile(step, password: "cred-sudo", isUpgraded: false).Plan, InputsDigest = "none" };
        var runs = new GrantedRuns
        {
            RunbookId = "rb-t",
            RunbookDigest = approved.Plan!.RunbookDigest,
            EnvironmentProfile = EnvironmentProfile.ProdStandard,
            Variants = [GrantBinding.CreateVariant(new(ImmutableSortedDictionary<string, string>.Empty), approved)],
            Quorum = "1 of approver",
            RuleIds = [],
            MaxRuns = 1,
            PerSeconds = 60,
            Seconds = 3600,
            RequestedBy = "ann",
        };

        var upgraded = approved with { Plan = Compile(step, password: "cred-sudo").Plan };

        upgraded.Plan!.Steps[0].Hosts[0].BecomeCredential.ShouldBe("cred-sudo");
        GrantBinding.DescribeDifference(runs, upgraded).ShouldBeNull();
    }
}
