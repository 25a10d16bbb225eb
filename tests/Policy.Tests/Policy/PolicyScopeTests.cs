using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy;

/// <summary>Tests policy rules that are scoped by environment, service or target.</summary>
public sealed class PolicyScopeTests
{
    private const string PolicyYaml = """
        version: 1
        trusted_folders: [/bin, /usr/bin]
        shell_builtins: [echo]
        allow:
          - {programs: [systemctl], subcommands: [restart], services: [nginx, "app-*"]}
          - {programs: [psql], targets: ["db-test-*"], profiles: [prod-standard]}
        rules:
          - {id: service.frozen, effect: deny, reason: The ledger is frozen., programs: [systemctl, service], services: [ledger]}
          - {id: target.crown, effect: two_keys, reason: The crown jewels need two keys., targets: [db-prod-1]}
        """;

    [Theory]
    [InlineData("prod-critical", "prod-critical", TargetEnvironment.Prod, true, true)]
    [InlineData("prod-standard", "prod-standard", TargetEnvironment.Prod, true, true)]
    [InlineData("staging-standard", "staging-standard", TargetEnvironment.Staging, true, false)]
    [InlineData("dev-flex", "dev-flex", TargetEnvironment.Dev, false, false)]
    public void FindByName_EachProfile_ReturnsExpectedRules(
        string row, string profile, TargetEnvironment environment, bool allowListOnly, bool rollbackMandatory)
    {
        var rules = EnvironmentProfileCatalog.FindByName(profile).ShouldNotBeNull(row);
        (rules.Environment, rules.AllowListOnly, rules.RollbackMandatory).ShouldBe((environment, allowListOnly, rollbackMandatory), row);
    }

    [Theory]
    [InlineData("systemctl restart nginx", Verdict.Allow)]
    [InlineData("systemctl restart nginx.service app-7", Verdict.Allow)]
    [InlineData("systemctl restart", Verdict.Deny)]
    [InlineData("systemctl restart nginx sshd", Verdict.Deny)]
    [InlineData("systemctl restart ledger", Verdict.Deny)]
    [InlineData("systemctl stop nginx", Verdict.Deny)]
    public void Evaluate_AllowEntryWithServices_AllowsOnlyListedServices(string command, Verdict verdict) =>
        EvaluateCommand(EnvironmentProfile.ProdStandard, command).Verdict.ShouldBe(verdict);

    [Fact]
    public void Evaluate_DenyRuleWithServices_AppliesInDevFlex()
    {
        EvaluateCommand(EnvironmentProfile.DevFlex, "systemctl restart ledger.service").Rules.ShouldContain(r => r.Id == "service.frozen");
        EvaluateCommand(EnvironmentProfile.DevFlex, "systemctl restart ledger2").Verdict.ShouldBe(Verdict.Allow);
        EvaluateCommand(EnvironmentProfile.DevFlex, "echo ledger").Verdict.ShouldBe(Verdict.Allow);
    }

    [Fact]
    public void Evaluate_EntriesWithTargets_ApplyOnlyToMatchingTargets()
    {
        EvaluateCommand(EnvironmentProfile.ProdStandard, "psql -c x", "db-test-1").Verdict.ShouldBe(Verdict.Allow);
        EvaluateCommand(EnvironmentProfile.ProdStandard, "psql -c x", "db-test-1", "db-2").Verdict.ShouldBe(Verdict.Deny);
        EvaluateCommand(EnvironmentProfile.ProdStandard, "psql -c x").Verdict.ShouldBe(Verdict.Deny);
        EvaluateCommand(EnvironmentProfile.ProdCritical, "psql -c x", "db-test-1").Verdict.ShouldBe(Verdict.Deny);
        EvaluateCommand(EnvironmentProfile.DevFlex, "ls", "db-prod-1").TwoKey.ShouldBeTrue();
    }

    [Theory]
    [InlineData(0, 3)]
    [InlineData(1, 2)]
    [InlineData(2, 2)]
    [InlineData(3, 0)]
    public void C10_MergeDecisions_TwoEvaluators_KeepsStricterDecision(int firstLevel, int secondLevel)
    {
        PolicyDecision[] decisions =
        [
            CreateDecision(Verdict.Allow, false, "a"),
            CreateDecision(Verdict.RequireApproval, false, "b"),
            CreateDecision(Verdict.RequireApproval, true, "c"),
            CreateDecision(Verdict.Deny, false, "d"),
        ];
        var merged = DecisionStrictnessComparer.MergeDecisions(decisions[firstLevel], decisions[secondLevel] with { Revision = "second" });
        DecisionStrictnessComparer.GetStrictnessLevel(merged).ShouldBe(Math.Max(firstLevel, secondLevel));
        merged.Revision.ShouldBe("first+second");
    }

    private static PolicyDecision CreateDecision(Verdict verdict, bool twoKey, string rule) =>
        new() { Verdict = verdict, TwoKey = twoKey, Reason = rule, Rules = [new RuleHit(rule, rule)], Revision = "first" };

    private static PolicyDecision EvaluateCommand(EnvironmentProfile profile, string command, params string[] targets) => PolicyEvaluator.Evaluate(
        new PolicyQuestion { Profile = profile, Command = new StepCommand { Argv = [.. command.Split(' ')] }, Targets = [.. targets] },
        PolicyData.Load(PolicyYaml, out var problems) ?? throw new InvalidOperationException(string.Join("; ", problems)));
}
