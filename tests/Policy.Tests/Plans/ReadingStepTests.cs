using Cavra.Actors.Hosts;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Plans;

/// <summary>Steps that policy proves to be read-only need no rollback, and need no approval in environments that allow this.</summary>
public sealed class ReadingStepTests
{
    [Theory]
    [InlineData("[df, -h]")]
    [InlineData("[redis-cli, -p, '26379', --scan]")]
    [InlineData("[systemctl, status, nginx]")]
    [InlineData("[psql, -c, 'select count(*), max(lag) from x where (a = 1)']")]
    [InlineData("\"set -eu; for f in /srv/*.log; do wc -l \\\"$f\\\" 2>/dev/null; done | sort -rn | head -n 5\"\nshell: true")]
    public void ReadingStep_InStaging_AsksNobodyWithoutANumberOfItsAuthor(string command) =>
        Gate(EnvironmentProfile.StagingStandard, command).Rules.ShouldHaveSingleItem().Id.ShouldBe(RuleHit.ReadOnlyRuleId);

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
    public void OtherStep_InStaging_AsksAPerson(string command) => Gate(EnvironmentProfile.StagingStandard, command).Automatic.ShouldBeFalse();

    [Fact]
    public void ReadingStep_InProd_AsksNobodyOnlyWhereTheInstallationSaysSo()
    {
        Gate(EnvironmentProfile.ProdStandard, "[df, -h]").Rules.ShouldContain(r => r.Id == "gate.prod");
        var text = File.ReadAllText(Repository.File("policies", "data.yaml"))
            .Replace("\n# reading_asks_nobody:", "\nreading_asks_nobody:", StringComparison.Ordinal);
        var policy = PolicyData.Load(text, out var problems);
        problems.ShouldBeEmpty();
        Gate(EnvironmentProfile.ProdStandard, "[df, -h]", policy).Automatic.ShouldBeTrue();
        Gate(EnvironmentProfile.ProdStandard, "[touch, x]", policy).Automatic.ShouldBeFalse();
        Gate(EnvironmentProfile.ProdCritical, "[df, -h]", policy).Automatic.ShouldBeFalse();
    }

    [Fact]
    public void Rollback_InProd_IsNeededOnlyForWhatChanges()
    {
        PlanFixture.Codes(PlanFixture.Request(EnvironmentProfile.ProdStandard, command: "[df, -h]", rollback: false)).ShouldBeEmpty();
        PlanFixture.Codes(PlanFixture.Request(EnvironmentProfile.ProdStandard, command: "[touch, x]", rollback: false)).ShouldBe(["rollback_required"]);
    }

    /// <summary>A read-only command needs no rollback, even as root. Its approval requirement does not change.</summary>
    [Theory]
    [InlineData("[service, web, status]", "become: root", null)]
    [InlineData("[sudo, service, web, status]", "", null)]
    [InlineData("\"sudo -n df -h | sort\"", "shell: true", null)]
    [InlineData("[service, web, restart]", "become: root", "rollback_required")]
    [InlineData("\"sudo df -h > /etc/motd\"", "shell: true\nbecome: root", "rollback_required")]
    [InlineData("[sudo, service, web, restart]", "", "rollback_required")]
    [InlineData("[service, web, status]", "become: root\ndestructive: true", "rollback_required")]
    public void LookAsRoot_InProd_NeedsNoRollback_AndIsApproved(string command, string step, string? problem)
    {
        var request = PlanFixture.Request(EnvironmentProfile.ProdStandard, command: command, rollback: false, step: $"hosts: web-1\n{step}") with
        {
            Hosts = new Dictionary<string, InventoryHost> { ["web-1"] = Host(1, TargetEnvironment.Prod) },
        };
        PlanFixture.Codes(request).ShouldBe(problem is null ? [] : [problem]);
        if (problem is null)
            PlanFixture.Plan(request).Gates.First(g => g.StepNumbers.Contains(2)).Automatic.ShouldBeFalse();
    }

    [Fact]
    public void RunThatOnlyReads_LeavesOutChangesAndQuestions_AndWhatHangsOnThem()
    {
        var request = PlanFixture.Request(EnvironmentProfile.DevFlex) with
        {
            IsReadOnly = true,
            Runbook = RunbookSamples.Load("""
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

        var plan = PlanFixture.Plan(request);

        plan.Steps.Where(s => s.Omitted is null).Select(s => s.Name).ShouldBe(["Look", "Look again"]);
        plan.Gates.ShouldAllBe(g => g.Automatic);
    }

    [Theory]
    [InlineData("[service, web, restart]", 19, BlastRadius.Low)]
    [InlineData("[service, web, restart]", 20, BlastRadius.Medium)]
    [InlineData("[service, web, restart]", 100, BlastRadius.High)]
    [InlineData("[df, -h]", 100, BlastRadius.Low)]
    public void ChangeOnManyHosts_WithAnAuthorWhoIsSure_HasTheRadiusOfItsHosts(string command, int hosts, BlastRadius radius)
    {
        var inventory = Enumerable.Range(1, hosts).Select(n => Host(n, TargetEnvironment.Staging))
            .ToDictionary(host => host.Name, StringComparer.Ordinal);
        var request = PlanFixture.Request(EnvironmentProfile.StagingStandard, command: command, step: "hosts: role=web\nconfidence_score: 1");
        var step = PlanFixture.Plan(request with { Hosts = inventory }).Steps[1];
        (step.BlastRadius, step.Decision.TwoKey).ShouldBe((radius, radius == BlastRadius.High));
        step.Targets.Length.ShouldBe(command == "[df, -h]" ? 0 : hosts, "who only looks locks nothing");
    }

    private static InventoryHost Host(int number, TargetEnvironment environment) => new()
    {
        Name = $"web-{number}",
        Address = $"10.0.0.{number}",
        User = "deploy",
        KeyCredential = "cred-key",
        HostKeys = ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPIWIRHOhCWJXbtEp6n3OjKSjpqa9NsgWo+Nqk5GoPH4"],
        Environment = environment,
        Labels = ImmutableSortedDictionary<string, string>.Empty.Add("role", "web"),
    };

    private static PlannedGate Gate(EnvironmentProfile profile, string command, PolicyData? policy = null)
    {
        var lines = command.Split('\n', 2);
        var request = PlanFixture.Request(
            profile, ValidationMode.PerPhase, command: lines[0], step: lines.Length > 1 ? lines[1] : "",
            rollback: EnvironmentProfileCatalog.GetRules(profile).RollbackMandatory);
        if (policy is not null)
            request = request with { Policy = policy };
        return PlanFixture.Plan(request with { Mode = null }).Gates.First(g => g.StepNumbers.Contains(2));
    }
}
