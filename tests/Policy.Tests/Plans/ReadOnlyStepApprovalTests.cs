using Cavra.Actors.Hosts;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Plans;

/// <summary>Steps that policy proves to be read-only need no rollback, and need no approval in environments that allow this.</summary>
public sealed class ReadOnlyStepApprovalTests
{
    [Theory]
    [InlineData("[df, -h]")]
    [InlineData("[redis-cli, -p, '26379', --scan]")]
    [InlineData("[systemctl, status, nginx]")]
    [InlineData("[psql, -c, 'select count(*), max(lag) from x where (a = 1)']")]
    [InlineData("\"set -eu; for f in /srv/*.log; do wc -l \\\"$f\\\" 2>/dev/null; done | sort -rn | head -n 5\"\nshell: true")]
    public void Compile_ReadOnlyStepInStaging_AutoApprovesWithoutConfidenceScore(string command) =>
        GetMainStepGate(EnvironmentProfile.StagingStandard, command).Rules.ShouldHaveSingleItem().Id.ShouldBe(RuleHit.ReadOnlyRuleId);

    [Theory]
    [InlineData("[echo, 'now switch the DNS record']")]
    [InlineData("[touch, x]")]
    [InlineData("[redis-cli, set, a, '1']")]
    [InlineData("[psql, -c, 'select pg_terminate_backend(7)']")]
    [InlineData("[psql, -c, 'select \"pg_terminate_backend\" (7)']")]
    [InlineData("\"df > /work/x\"\nshell: true")]
    [InlineData("\"df; rm -f x\"\nshell: true")]
    [InlineData("[df, -h]\napproval: {quorum: 1 of sre}")]
    [InlineData("[df, -h]\ncritical: true")]
    public void Compile_OtherStepInStaging_RequiresApproval(string command) =>
        GetMainStepGate(EnvironmentProfile.StagingStandard, command).Automatic.ShouldBeFalse();

    [Fact]
    public void Compile_ReadOnlyStepInProd_AutoApprovesOnlyIfPolicyAllows()
    {
        GetMainStepGate(EnvironmentProfile.ProdStandard, "[df, -h]").Rules.ShouldContain(r => r.Id == "gate.prod");
        var text = File.ReadAllText(RepositoryPaths.GetPath("policies", "data.yaml"))
            .Replace("\n# reading_asks_nobody:", "\nreading_asks_nobody:", StringComparison.Ordinal);
        var policy = PolicyData.Load(text, out var problems);
        problems.ShouldBeEmpty();
        GetMainStepGate(EnvironmentProfile.ProdStandard, "[df, -h]", policy).Automatic.ShouldBeTrue();
        GetMainStepGate(EnvironmentProfile.ProdStandard, "[touch, x]", policy).Automatic.ShouldBeFalse();
        GetMainStepGate(EnvironmentProfile.ProdCritical, "[df, -h]", policy).Automatic.ShouldBeFalse();
    }

    [Fact]
    public void Compile_InProd_RequiresRollbackOnlyForMutatingSteps()
    {
        PlanFixture.GetProblemCodes(PlanFixture.CreateRequest(EnvironmentProfile.ProdStandard, command: "[df, -h]", rollback: false)).ShouldBeEmpty();
        PlanFixture.GetProblemCodes(PlanFixture.CreateRequest(EnvironmentProfile.ProdStandard, command: "[touch, x]", rollback: false)).ShouldBe(["rollback_required"]);
    }

    /// <summary>A read-only command needs no rollback, even as root. Its approval requirement does not change.</summary>
    [Theory]
    [InlineData("[service, web, status]", "become: root", null)]
    [InlineData("[sudo, service, web, status]", "", null)]
    [InlineData("\"sudo -n df -h | sort\"", "shell: true", null)]
    [InlineData("[gzip, /srv/a]", "become: root", "rollback_required")]
    [InlineData("\"sudo df -h > /etc/motd; gzip /srv/a\"", "shell: true\nbecome: root", "rollback_required")]
    [InlineData("[sudo, gzip, /srv/a]", "", "rollback_required")]
    [InlineData("[service, web, status]", "become: root\ndestructive: true", "rollback_required")]
    public void Compile_ReadAsRootInProd_RequiresApprovalButNoRollback(string command, string step, string? problem)
    {
        var request = PlanFixture.CreateRequest(EnvironmentProfile.ProdStandard, command: command, rollback: false, stepFields: $"hosts: web-1\n{step}") with
        {
            Inventory = TargetInventory.From(new Dictionary<string, InventoryHost> { ["web-1"] = CreateHost(1, TargetEnvironment.Prod) }),
        };
        PlanFixture.GetProblemCodes(request).ShouldBe(problem is null ? [] : [problem]);
        if (problem is null)
            PlanFixture.CompilePlan(request).Gates.First(g => g.StepNumbers.Contains(2)).Automatic.ShouldBeFalse();
    }

    [Fact]
    public void Compile_ReadOnlySession_OmitsChangesQuestionsAndDependents()
    {
        var request = PlanFixture.CreateRequest(EnvironmentProfile.DevFlex) with
        {
            IsReadOnly = true,
            Runbook = RunbookSamples.LoadValid("""
                runbook_id: rb-a
                title: T
                environments: [dev]
                steps:
                  - {name: Look, id: look, command: [df, -h], outputs: [{name: used, pattern: '[0-9]+'}]}
                  - {name: Sure, id: sure, ask: Sure?, answers: ["yes", "no"]}
                  - {name: Change, command: [touch, x]}
                  - {name: After the answer, command: [uptime], when: steps.sure.answer == 'yes'}
                  - {name: Look again, command: [uptime]}
                """),
        };

        var plan = PlanFixture.CompilePlan(request);

        plan.Steps.Where(s => s.Omitted is null).Select(s => s.Name).ShouldBe(["Look", "Look again"]);
        plan.Gates.ShouldAllBe(g => g.Automatic);
    }

    [Theory]
    [InlineData("[service, web, restart]", 19, BlastRadius.Low)]
    [InlineData("[service, web, restart]", 20, BlastRadius.Medium)]
    [InlineData("[service, web, restart]", 100, BlastRadius.High)]
    [InlineData("[df, -h]", 100, BlastRadius.Low)]
    public void Compile_ConfidentChangeOnManyHosts_RaisesBlastRadius(string command, int hostCount, BlastRadius radius)
    {
        var inventory = Enumerable.Range(1, hostCount).Select(n => CreateHost(n, TargetEnvironment.Staging))
            .ToDictionary(host => host.Name, StringComparer.Ordinal);
        var request = PlanFixture.CreateRequest(EnvironmentProfile.StagingStandard, command: command, stepFields: "hosts: role=web\nconfidence_score: 1");
        var step = PlanFixture.CompilePlan(request with { Inventory = TargetInventory.From(inventory) }).Steps[1];
        (step.BlastRadius, step.Decision.TwoKey).ShouldBe((radius, radius == BlastRadius.High));
        step.Targets.Length.ShouldBe(command == "[df, -h]" ? 0 : hostCount, "who only looks locks nothing");
    }

    private static InventoryHost CreateHost(int number, TargetEnvironment environment) => new()
    {
        Name = $"web-{number}",
        Address = $"10.0.0.{number}",
        User = "deploy",
        KeyCredential = "cred-key",
        HostKeys = ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPIWIRHOhCWJXbtEp6n3OjKSjpqa9NsgWo+Nqk5GoPH4"],
        Environment = environment,
        Labels = ImmutableSortedDictionary<string, string>.Empty.Add("role", "web"),
    };

    private static PlannedGate GetMainStepGate(EnvironmentProfile profile, string command, PolicyData? policy = null)
    {
        var lines = command.Split('\n', 2);
        var request = PlanFixture.CreateRequest(
            profile, ValidationMode.PerPhase, command: lines[0], stepFields: lines.Length > 1 ? lines[1] : "",
            rollback: EnvironmentProfileCatalog.GetRules(profile).RollbackMandatory);
        if (policy is not null)
            request = request with { Policy = policy };
        return PlanFixture.CompilePlan(request with { Mode = null }).Gates.First(g => g.StepNumbers.Contains(2));
    }
}
