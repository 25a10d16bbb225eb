using Cavra.Actors.Hosts;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Plans;

/// <summary>Tests runbooks from before 1.0.0 whose automatic rollback is now unsafe.</summary>
public sealed class UnsafeRollbackTests
{
    private const string LateStop = "command: 'cp /srv/a /srv/a.bak && systemctl stop db && cp /srv/b /srv/a'";

    [Theory]
    [InlineData("team", "rollback: auto")]
    [InlineData("strict", "rollback: auto")]
    [InlineData("team", "rollback: auto, preview: auto")]
    [InlineData("team", "rollback: auto, files: [/srv/a]")]
    [InlineData("team", "name: Inferred")]
    public void LateStop_InEarlyRunbook_NeedsTheApprovalsOfAnIrreversibleStep(string preset, string fields)
    {
        var declared = Compile($"{LateStop}, irreversible: true", preset).Plan!;

        var compiled = Compile($"{LateStop}, {fields}", preset);

        compiled.Problems.ShouldBeEmpty();
        var plan = compiled.Plan!;
        plan.Steps[^1].Irreversible.ShouldBeTrue();
        plan.Steps[^1].Rollback.ShouldBeNull();
        plan.Gates[^1].Quorum.ShouldBe(declared.Gates[^1].Quorum);
        plan.Gates[^1].Rules.ShouldContain(rule => rule.Id == "rollback.auto-removed");
        var grant = new GrantRequestPlanner([(new(ImmutableSortedDictionary<string, string>.Empty), new() { Plan = plan })]);
        grant.FindRefusal().ShouldNotBeNull().Code.ShouldBe("grant_not_offered");
    }

    [Theory]
    [InlineData(LateStop, false)]
    [InlineData("command: 'make && systemctl stop db && cp /srv/b /srv/a'", true)]
    [InlineData("command: 'touch /srv/c && systemctl stop db && cp /srv/b /srv/a && cp /srv/b /etc/sudoers'", true)]
    public void AutomaticRollback_ThatNoReleaseAcceptedForThisRunbook_IsDenied(string command, bool predatesV1) =>
        Compile($"{command}, rollback: auto", "team", predatesV1).Problems.ShouldContain(problem => problem.Code == "policy_denied");

    [Fact]
    public void LeadingStop_InEarlyRunbook_KeepsItsRollback() =>
        Compile("command: 'systemctl stop db && cp /srv/b /srv/a', rollback: auto", "team").Plan!.Steps[0].Rollback!.Automatic.ShouldBeTrue();

    private static CompiledPlan Compile(string step, string preset, bool predatesV1 = true)
    {
        var loaded = RunbookLoader.Load($"runbook_id: rb-t\nhosts: web\nsteps: [{{{step}}}]", RunbookFormat.Yaml);
        loaded.Problems.ShouldBeEmpty();
        var host = new InventoryHost
        {
            Name = "web",
            Address = "10.0.0.1",
            User = "deploy",
            KeyCredential = "cred-key",
            HostKeys = ["ssh-ed25519 AAAA"],
            Environment = TargetEnvironment.Prod,
        };
        return PlanCompiler.Compile(PlanFixture.CreateRequest(EnvironmentProfile.ProdStandard) with
        {
            Runbook = loaded.Runbook! with { Intent = RunIntent.ForMarkdown },
            Policy = PolicyData.Load($"preset: {preset}", out _)!,
            PredatesV1 = predatesV1,
            Inventory = TargetInventory.From(new Dictionary<string, InventoryHost> { ["web"] = host }),
        });
    }
}
