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
        var plan = Compile(FormatStep("chmod 750 /home/deploy", "rollback: auto"), password: "cred-sudo").Plan!;
        var plain = Compile(FormatStep("chmod 750 /srv/shop", "rollback: auto"), password: "cred-sudo").Plan!.Steps[0];
        var unguarded = plan.Steps[0] with { Guard = null, Hosts = plain.Hosts, Credentials = plain.Credentials };
        var approved = new PlanReply { Plan = plan with { Steps = [unguarded] }, InputsDigest = "none" };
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

        var upgraded = approved with { Plan = plan };

        unguarded.Hosts[0].BecomeCredential.ShouldBeNull();
        upgraded.Plan!.Steps[0].Hosts[0].BecomeCredential.ShouldBe("cred-sudo");
        GrantBinding.DescribeDifference(runs, upgraded).ShouldBeNull();
    }
}
