using Cavra.Actors.Approvals;
using Cavra.Actors.Hosts;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Plans;

/// <summary>Tests rolling updates, which run a group of steps on one wave of hosts before starting the next wave.</summary>
public sealed class WaveTests
{
    private const string Yaml = """
        runbook_id: rb-rolling
        title: Rolling restart
        steps:
          - name: Restart the web servers
            hosts: role=web
            rollout: {at_once: AT}
            steps:
              - {name: Out of the balancer, connector: http, command: [PUT, "http://lb-1:8080/{{host.name}}?state={{host.site}}"], rollback: {command: [PUT, "http://lb-1:8080/{{host.name}}?state=up"]}}
              - {name: Where, id: boot, command: [cat, /proc/sys/kernel/random/boot_id], outputs: [{name: id}], when: "host.site != 'none'"}
              - {name: Restart, command: [service, web, restart], rollback: {command: [service, web, start]}}
          - {name: Done, command: [df]}
        """;

    [Fact]
    public void OneHostAtATime_Planned_DoesAllStepsForAHostBeforeTheNext()
    {
        var plan = Plan("1", EnvironmentProfile.DevFlex);
        plan.Steps.Select(s => s.Name).ShouldBe([
            "Out of the balancer (web-1)", "Where (web-1)", "Restart (web-1)",
            "Out of the balancer (web-2)", "Where (web-2)", "Restart (web-2)",
            "Out of the balancer (web-3)", "Where (web-3)", "Restart (web-3)",
            "Done",
        ]);
        plan.Steps[3].Command.Argv.ShouldBe(["PUT", "http://lb-1:8080/web-2?state=fra"]);
        plan.Steps[3].Rollback!.Command.Argv[1].ShouldEndWith("web-2?state=up");
        plan.Steps[5].Hosts.Select(h => h.Name).ShouldBe(["web-2"]);
        plan.Steps[4].StepId.ShouldNotBe(plan.Steps[1].StepId);
    }

    [Fact]
    public void TwoHostsAtATime_Planned_GoesInWaves()
    {
        var plan = Plan("2", EnvironmentProfile.DevFlex);
        plan.Steps.Select(s => s.Name).ShouldBe([
            "Out of the balancer (web-1)", "Out of the balancer (web-2)", "Where (web-1)", "Where (web-2)", "Restart (web-1, web-2)",
            "Out of the balancer (web-3)", "Where (web-3)", "Restart (web-3)",
            "Done",
        ]);
        plan.Steps[4].Rollout.ShouldBe(new Rollout(2, 1, 0));
        plan.Rounds.Select(r => (r.First, r.Last, string.Join(' ', r.Hosts))).ShouldBe([(1, 5, "web-1 web-2"), (6, 8, "web-3")]);
    }

    [Theory]
    [InlineData(EnvironmentProfile.ProdStandard)]
    [InlineData(EnvironmentProfile.StagingStandard)]
    public void Group_WhereStepsAreApproved_IsDecidedOnce(EnvironmentProfile profile)
    {
        var plan = Plan("1", profile);
        plan.Gates.Where(g => g.StepNumbers.Contains(1)).ShouldHaveSingleItem().StepNumbers.ShouldContain(9);
        plan.Gates.Count(g => !g.Automatic).ShouldBeLessThanOrEqualTo(2);
    }

    [Fact]
    public void DecidedOnce_TheSecondStepOfAHostNeedsPeople_TheyAreAskedBeforeTheFirst()
    {
        var runbook = RunbookSamples.Load(Yaml.Replace("AT", "1", StringComparison.Ordinal)
            .Replace("{name: Out of the balancer,", "{name: Out of the balancer, confidence_score: 1,", StringComparison.Ordinal));
        var plan = PlanFixture.Plan(Request(runbook, EnvironmentProfile.DevFlex) with { ApproveOnce = true });
        plan.Gates.Select(g => (g.BeforeStep, g.Automatic)).ShouldBe([(1, false)]);
    }

    [Fact]
    public void ConditionOnAHost_OutsideAGroup_IsRefused_WithTheOtherWay()
    {
        var runbook = RunbookSamples.Load("{runbook_id: rb-a, title: T, steps: [{name: A, hosts: role=web, command: [ls], when: \"host.site == 'fra'\"}]}");
        PlanCompiler.Compile(Request(runbook, EnvironmentProfile.DevFlex)).Problems.ShouldHaveSingleItem().Detail
            .ShouldContain("host.site refers to the current host of a rolling update");
    }

    [Theory]
    [InlineData("hosts: role=none", "role=none")]
    [InlineData("hosts: web-1", "", "{{host.rack}}", "no label rack")]
    [InlineData("hosts: web-1", "", "{{host.note}}", "contains spaces")]
    public void Hosts_ThatCannotBeHad_AreNamed(string hosts, string message, string word = "x", string? about = null)
    {
        var runbook = RunbookSamples.Load($"""
            runbook_id: rb-rolling
            title: Rolling
            steps:
              - {"{"}name: All, {hosts}, steps: [{"{"}name: One, connector: command, command: [echo, "{word}"]{"}"}]{"}"}
            """);
        var problem = PlanCompiler.Compile(Request(runbook, EnvironmentProfile.DevFlex)).Problems.ShouldHaveSingleItem();
        problem.Code.ShouldBe("hosts_invalid");
        problem.Detail.ShouldContain(about ?? message);
    }

    [Theory]
    [InlineData("{name: A, command: [echo, '{{host.name}}']}", "steps[0].command", "can only be used in the nested `steps`")]
    [InlineData("{name: A, steps: [{name: B, command: [df]}]}", "steps[0]", "requires hosts")]
    [InlineData("{name: A, hosts: web, steps: [{name: B, comand: [df]}]}", "steps[0].steps[0]", "")]
    [InlineData("{name: A, hosts: web, steps: [{name: B, hosts: web, command: [echo, '{{inputs.x}}']}]}", "steps[0].steps[0].command", "not declared")]
    [InlineData("{name: A, hosts: web, command: [df], steps: [{name: B, command: [df]}]}", "steps[0]", "`command` cannot be used with `steps`")]
    [InlineData(
        "{name: A, hosts: web, steps: [{name: B, id: b, command: [df], outputs: [{name: x}]}]}, {name: C, command: [echo, '{{steps.b.x}}']}",
        "steps[1].command", "No earlier step has the id b")]
    public void WrongGroup_Loaded_SaysWhere(string steps, string path, string message)
    {
        var problems = RunbookLoader.Load($"runbook_id: rb-x\ntitle: T\nsteps: [{steps}]\n").Problems;
        problems.ShouldContain(
            p => p.Path.StartsWith(path, StringComparison.Ordinal) && p.Message.Contains(message, StringComparison.Ordinal),
            string.Join("\n", problems));
    }

    [Fact]
    public void GroupThatMayLoseHosts_Planned_SaysForWhomEachStepIs_AndTheFirstHostsMustSucceed()
    {
        var plan = Plan("2, canary: 1, stop_after: 50%", EnvironmentProfile.DevFlex, hosts: 4);
        plan.Steps.Select(s => s.Wave is { } wave ? $"{string.Join('+', wave.Hosts)}/{wave.StopAfter}" : "-").ShouldBe([
            "-", "-", "-",
            "web-2/2", "web-3/2", "web-2/2", "web-3/2", "web-2+web-3/2",
            "web-4/2", "web-4/2", "web-4/2",
            "-",
        ]);
        plan.Steps[7].Rollout.ShouldBe(new Rollout(2, 2, 0));
    }

    /// <summary>Uses a typical rolling update, with steps that refer to the current host. Approvers see each repeated step only once.</summary>
    [Theory]
    [InlineData("1", 3001, 1)]
    [InlineData("20", 2051, 20)]
    [InlineData("20, canary: 1", 2052, 20)]
    public void ThousandHosts_OneAfterTheOther_AreOnePlanAndOneSheet(string atOnce, int steps, int most)
    {
        var plan = Plan(atOnce, EnvironmentProfile.StagingStandard, 1000);
        plan.Steps.Length.ShouldBe(steps);
        plan.Requirements.Capabilities.ShouldContain(SessionPlan.LongPlanCapability);
        plan.Gates.Count(g => !g.Automatic).ShouldBe(1);

        var shown = RepeatedStepMerger.MergeRepeatedSteps(plan.Steps).ToList();
        shown.Select(s => s.Step.Name).ShouldBe(["Out of the balancer", "Where", "Restart", "Done"]);
        shown[0].Fields.ShouldHaveSingleItem().Value.ShouldBe(
            "for each of 1000 hosts (the values shown are for web-1): web-1 to web-1000");
        shown[2].Step.Hosts.Length.ShouldBe(1000);
        shown[2].Step.Rollout.ShouldBe(new Rollout(most, 1, atOnce.Contains("canary", StringComparison.Ordinal) ? 1 : 0));
        shown[2].Fields.IsDefaultOrEmpty.ShouldBeTrue();
        shown.Sum(s => JsonSerializer.SerializeToUtf8Bytes(ApprovalStep.FromPlannedStep(s.Step, s.Fields), WireJson.Options).Length)
            .ShouldBeLessThan(100_000);
    }

    /// <summary>Approvers must see the group's failure limit, not the limit of the few hosts in one planned step.</summary>
    [Theory]
    [InlineData("1, stop_after: 3", 3, 1, 3, 0)]
    [InlineData("1, stop_after: 50%", 5, 1, 2, 0)]
    [InlineData("2, stop_after: 3", 5, 2, 3, 0)]
    [InlineData("2, canary: 1, stop_after: 3", 5, 2, 3, 1)]
    [InlineData("1", 3, 1, 1, 0)]
    public void Group_ShownToPeople_StopsAfterAsManyHostsAsItsAuthorSays(string rollout, int hosts, int atOnce, int stopAfter, int first) =>
        RepeatedStepMerger.MergeRepeatedSteps(Plan(rollout, EnvironmentProfile.StagingStandard, hosts).Steps).Single(s => s.Step.Name == "Restart")
            .Step.Rollout.ShouldBe(new Rollout(atOnce, stopAfter, first));

    [Fact]
    public void PartOfAGroup_ShownApart_HasTheLimitOfTheGroup()
    {
        var steps = Plan("2, stop_after: 3", EnvironmentProfile.StagingStandard, 5).Steps;
        steps[4].Rollout.ShouldBe(new Rollout(2, 2, 0));
        RepeatedStepMerger.MergeRepeatedSteps([steps[4]]).Single().Step.Rollout.ShouldBe(new Rollout(2, 3, 0));
    }

    /// <summary>A step in a group that runs on other hosts has a separate failure limit for those hosts.</summary>
    [Fact]
    public void StepOnOtherHosts_ShownToPeople_KeepsItsOwnLimit()
    {
        var runbook = RunbookSamples.Load("""
            runbook_id: rb-rolling
            title: Rolling
            steps:
              - name: All
                hosts: "web-1, web-2, web-3"
                rollout: {at_once: 1, stop_after: 3}
                steps: [{name: Balancers, hosts: "web-4, web-5", rollout: {stop_after: 1}, command: [service, lb, reload]}]
            """);
        RepeatedStepMerger.MergeRepeatedSteps(PlanFixture.Plan(Request(runbook, EnvironmentProfile.DevFlex, 5)).Steps)
            .ShouldHaveSingleItem().Step.Rollout.ShouldBe(new Rollout(1, 1, 0));
    }

    [Fact]
    public void StepsThatPolicyJudgesDifferently_AreShownApart()
    {
        var runbook = RunbookSamples.Load("""
            runbook_id: rb-rolling
            title: Rolling
            steps:
              - {name: All, hosts: role=web, steps: [{name: One, command: [echo, "{{host.name}}"], when: "host.name != 'web-2'"}]}
            """);
        RepeatedStepMerger.MergeRepeatedSteps(PlanFixture.Plan(Request(runbook, EnvironmentProfile.DevFlex)).Steps)
            .Select(s => (s.Step.Name, s.Step.Omitted is null)).ShouldBe([("One", true), ("One (web-2)", false)]);
    }

    /// <summary>Hosts count toward the blast radius whether they are changed sequentially or in parallel.</summary>
    [Fact]
    public void GroupOfManyHosts_HasTheRadiusOfAllOfThem()
    {
        var steps = Plan("1", EnvironmentProfile.StagingStandard, hosts: 100).Steps;
        steps[2].BlastRadius.ShouldBe(BlastRadius.High);
        steps[^1].BlastRadius.ShouldBe(BlastRadius.Low);
    }

    [Fact]
    public void ChangeInManySmallSteps_HasTheRadiusOfAllItsHosts()
    {
        var steps = Enumerable.Range(0, 6).Select(n =>
            $"  - {"{"}name: Restart {n}, hosts: \"{string.Join(", ", Enumerable.Range((n * 19) + 1, 19).Select(h => $"web-{h}"))}\", "
            + "command: [service, web, restart], confidence_score: 0.99, blast_radius: low}");
        var runbook = RunbookSamples.Load("runbook_id: rb-split\ntitle: Split\nsteps:\n" + string.Join('\n', steps) + "\n");
        PlanFixture.Plan(Request(runbook, EnvironmentProfile.StagingStandard, 150)).Steps.ShouldAllBe(s => s.BlastRadius == BlastRadius.High);
    }

    [Theory]
    [InlineData("[kubectl, -n, shop, rollout, restart, deployment, --all]", BlastRadius.High)]
    [InlineData("[kubectl, get, pods, -A]", BlastRadius.Low)]
    [InlineData("[kubectl, -n, shop, rollout, restart, deployment/web]", BlastRadius.Low)]
    public void CommandThatReachesEverything_HasItsRadius_WhateverTheAuthorSays(string command, BlastRadius expected)
    {
        var runbook = RunbookSamples.Load(
            $"runbook_id: rb-all\ntitle: All\nsteps:\n  - {"{"}name: One, command: {command}, confidence_score: 0.99, blast_radius: low{"}"}\n");
        var step = PlanFixture.Plan(Request(runbook, EnvironmentProfile.StagingStandard)).Steps[0];
        step.BlastRadius.ShouldBe(expected);
        step.Decision.TwoKey.ShouldBe(expected == BlastRadius.High);
    }

    [Fact]
    public void ThousandHosts_InWavesOfFifty_AreAPlan()
    {
        var runbook = RunbookSamples.Load("""
            runbook_id: rb-rolling
            title: Rolling
            steps:
              - name: All
                hosts: all
                rollout: {at_once: "5%", canary: 2}
                steps: [{name: Patch, command: [df]}, {name: Restart, command: [service, web, restart]}]
            """);
        var plan = PlanFixture.Plan(Request(runbook, EnvironmentProfile.DevFlex, 1000));
        plan.Steps.Length.ShouldBe(2 + (20 * 2));
        plan.Steps.Sum(s => s.Hosts.Length).ShouldBe(2000);
        plan.Steps[0].Hosts.Length.ShouldBe(2);
    }

    private static SessionPlan Plan(string atOnce, EnvironmentProfile profile, int hosts = 3) =>
        PlanFixture.Plan(Request(RunbookSamples.Load(Yaml.Replace("AT", atOnce, StringComparison.Ordinal)), profile, hosts));

    private static CompileRequest Request(Runbook runbook, EnvironmentProfile profile, int hosts = 3) => new()
    {
        // Round-trip through the stored format, which is what the server reads from its database.
        Runbook = RunbookLoader.LoadStored(CanonicalRunbookSerializer.ToJson(runbook)).Runbook!,
        Version = 1,
        RunbookDigest = CanonicalRunbookSerializer.ComputeDigest(runbook),
        Profile = profile,
        Policy = PolicyData.Default,
        Hosts = Enumerable.Range(1, hosts).Select(n => new InventoryHost
        {
            Name = $"web-{n}",
            Address = $"10.0.0.{n % 250}",
            User = "deploy",
            KeyCredential = "cred-key",
            HostKeys = ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPIWIRHOhCWJXbtEp6n3OjKSjpqa9NsgWo+Nqk5GoPH4"],
            Environment = EnvironmentProfileCatalog.GetRules(profile).Environment,
            Labels = new Dictionary<string, string> { ["role"] = "web", ["site"] = "fra", ["note"] = "a b" }.ToImmutableSortedDictionary(),
        }).ToDictionary(host => host.Name, StringComparer.Ordinal),
    };
}
