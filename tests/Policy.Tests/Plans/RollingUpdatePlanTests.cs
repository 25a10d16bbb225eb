using System.IO.Compression;
using System.Security.Cryptography;
using Cavra.Actors.Approvals;
using Cavra.Actors.Hosts;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Plans.Decisions;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Plans;

/// <summary>Tests rolling updates, which run a group of steps on one wave of hosts before starting the next wave.</summary>
public sealed class RollingUpdatePlanTests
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
    public void Compile_OneHostAtATime_FinishesEachHostBeforeNext()
    {
        var plan = CompilePlan("1", EnvironmentProfile.DevFlex);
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
    public void Compile_TwoHostsAtATime_CreatesWaves()
    {
        var plan = CompilePlan("2", EnvironmentProfile.DevFlex);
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
    public void Compile_GroupRequiringApproval_UsesOneGate(EnvironmentProfile profile)
    {
        var plan = CompilePlan("1", profile);
        plan.Gates.Where(g => g.StepNumbers.Contains(1)).ShouldHaveSingleItem().StepNumbers.ShouldContain(9);
        plan.Gates.Count(g => !g.Automatic).ShouldBeLessThanOrEqualTo(2);
    }

    [Fact]
    public void Compile_ApproveOnceAndLaterStepNeedsApproval_GatesFirstStep()
    {
        var runbook = RunbookSamples.LoadValid(Yaml.Replace("AT", "1", StringComparison.Ordinal)
            .Replace("{name: Out of the balancer,", "{name: Out of the balancer, confidence_score: 1,", StringComparison.Ordinal));
        var plan = PlanFixture.CompilePlan(CreateRequest(runbook, EnvironmentProfile.DevFlex) with { ApproveOnce = true });
        plan.Gates.Select(g => (g.BeforeStep, g.Automatic)).ShouldBe([(1, false)]);
    }

    [Fact]
    public void Compile_HostConditionOutsideGroup_ReportsProblem()
    {
        var runbook = RunbookSamples.LoadValid("{runbook_id: rb-a, title: T, steps: [{name: A, hosts: role=web, command: [ls], when: \"host.site == 'fra'\"}]}");
        var refusal = PlanCompiler.Compile(CreateRequest(runbook, EnvironmentProfile.DevFlex)).Problems.ShouldHaveSingleItem();
        refusal.Code.ShouldBe("condition_invalid");
        refusal.Detail.ShouldMention("host.site ... rolling update");
    }

    [Theory]
    [InlineData("hosts: role=none", "role=none")]
    [InlineData("hosts: web-1", "", "{{host.rack}}", "no label rack")]
    [InlineData("hosts: web-1", "", "{{host.note}}", "contains spaces")]
    public void Compile_NoMatchingHostOrUnusableLabel_ReportsHostsInvalid(
        string hosts, string message, string argument = "x", string? labelMessage = null)
    {
        var runbook = RunbookSamples.LoadValid($"""
            runbook_id: rb-rolling
            title: Rolling
            steps:
              - {"{"}name: All, {hosts}, steps: [{"{"}name: One, connector: command, command: [echo, "{argument}"]{"}"}]{"}"}
            """);
        var problem = PlanCompiler.Compile(CreateRequest(runbook, EnvironmentProfile.DevFlex)).Problems.ShouldHaveSingleItem();
        problem.Code.ShouldBe("hosts_invalid");
        problem.Detail.ShouldContain(labelMessage ?? message);
    }

    [Theory]
    [InlineData("{name: A, command: [echo, '{{host.name}}']}", "steps[0].command", "is set only during a rolling update")]
    [InlineData("{name: A, steps: [{name: B, command: [df]}]}", "steps[0]", "requires hosts")]
    [InlineData("{name: A, hosts: web, steps: [{name: B, comand: [df]}]}", "steps[0].steps[0]", "")]
    [InlineData("{name: A, hosts: web, steps: [{name: B, hosts: web, command: [echo, '{{inputs.x}}']}]}", "steps[0].steps[0].command", "not declared")]
    [InlineData("{name: A, hosts: web, command: [df], steps: [{name: B, command: [df]}]}", "steps[0]", "`command` cannot be used with `steps`")]
    [InlineData(
        "{name: A, hosts: web, steps: [{name: B, id: b, command: [df], outputs: [{name: x}]}]}, {name: C, command: [echo, '{{steps.b.x}}']}",
        "steps[1].command", "No earlier step has the id b")]
    public void Load_InvalidGroup_ReportsPath(string steps, string path, string message)
    {
        var problems = RunbookLoader.Load($"runbook_id: rb-x\ntitle: T\nsteps: [{steps}]\n").Problems;
        problems.ShouldContain(
            p => p.Path.StartsWith(path, StringComparison.Ordinal) && p.Message.Contains(message, StringComparison.Ordinal),
            string.Join("\n", problems));
    }

    [Fact]
    public void Compile_GroupWithStopAfter_AssignsWaveToNonCanarySteps()
    {
        var plan = CompilePlan("2, canary: 1, stop_after: 50%", EnvironmentProfile.DevFlex, hosts: 4);
        plan.Steps.Select(s => s.Wave is { } wave ? $"{string.Join('+', wave.Hosts)}/{wave.StopAfter}" : "-").ShouldBe([
            "-", "-", "-",
            "web-2/2", "web-3/2", "web-2/2", "web-3/2", "web-2+web-3/2",
            "web-4/2", "web-4/2", "web-4/2",
            "-",
        ]);
        plan.Steps[7].Rollout.ShouldBe(new Rollout(2, 2, 0));
    }

    [Theory]
    [InlineData("1", OnFailure.Fail)]
    [InlineData("1, stop_after: 2", OnFailure.Pause)]
    public void Compile_ScheduledGroupThatStartsWithRead_FailsOnlyIfNoOtherHostChangesFirst(string rollout, OnFailure expected)
    {
        var runbook = RunbookSamples.LoadValid($$"""
            runbook_id: rb-rolling
            title: Rolling restart
            steps:
              - name: Restart
                hosts: role=web
                rollout: {at_once: {{rollout}} }
                steps:
                  - {name: Look, command: [df]}
                  - {name: Restart, command: [service, web, restart], irreversible: true}
            """);

        PlanFixture.CompilePlan(CreateRequest(runbook, EnvironmentProfile.StagingStandard) with { IsScheduled = true })
            .Steps[0].OnFailure.ShouldBe(expected);
    }

    /// <summary>Uses a typical rolling update, with steps that refer to the current host. Approvers see each repeated step only once.</summary>
    [Theory]
    [InlineData("1", 3001, 1)]
    [InlineData("20", 2051, 20)]
    [InlineData("20, canary: 1", 2052, 20)]
    [Trait("Tier", "Slow")]
    public void MergeRepeatedSteps_ThousandHosts_ShowsEachStepOnce(string atOnce, int stepCount, int maxAtOnce)
    {
        var plan = CompilePlan(atOnce, EnvironmentProfile.StagingStandard, 1000);
        plan.Steps.Length.ShouldBe(stepCount);
        plan.Requirements.Capabilities.ShouldContain(StandardWorker.Capability);
        plan.Gates.Count(g => !g.Automatic).ShouldBe(1);

        var merged = RepeatedStepMerger.MergeRepeatedSteps(plan.Steps).ToList();
        merged.Select(s => s.Step.Name).ShouldBe(["Out of the balancer", "Where", "Restart", "Done"]);
        merged[0].Fields[0].Value.ShouldMention("1000 hosts ... web-1 ... web-1 to web-1000");
        merged[0].Fields.Single(field => field.Name == "for web-2").Value.ShouldContain("/web-2?");
        merged[0].Fields.Length.ShouldBe(22, "ten more commands and rollbacks, between two notes");
        merged[2].Step.Hosts.Length.ShouldBe(1000);
        merged[2].Step.Rollout.ShouldBe(new Rollout(maxAtOnce, 1, atOnce.Contains("canary", StringComparison.Ordinal) ? 1 : 0));
        merged[2].Fields.IsDefaultOrEmpty.ShouldBeTrue();
        merged.Select(s => ApprovalStep.FromPlannedStep(s.Step, s.Fields, StepEffectAnalyzer.Describe(s.Step, PreviewCoverage.None)))
            .Sum(step => JsonSerializer.SerializeToUtf8Bytes(step, WireJson.Options).Length)
            .ShouldBeLessThan(100_000);
    }

    /// <summary>Approvers must see the group's failure limit, not the limit of the few hosts in one planned step.</summary>
    [Theory]
    [InlineData("1, stop_after: 3", 3, 1, 3, 0)]
    [InlineData("1, stop_after: 50%", 5, 1, 2, 0)]
    [InlineData("2, stop_after: 3", 5, 2, 3, 0)]
    [InlineData("2, canary: 1, stop_after: 3", 5, 2, 3, 1)]
    [InlineData("1", 3, 1, 1, 0)]
    public void MergeRepeatedSteps_Group_ShowsDeclaredStopAfter(string rollout, int hostCount, int atOnce, int stopAfter, int canary) =>
        RepeatedStepMerger.MergeRepeatedSteps(CompilePlan(rollout, EnvironmentProfile.StagingStandard, hostCount).Steps).Single(s => s.Step.Name == "Restart")
            .Step.Rollout.ShouldBe(new Rollout(atOnce, stopAfter, canary));

    [Fact]
    public void MergeRepeatedSteps_SingleStepOfGroup_ShowsGroupStopAfter()
    {
        var steps = CompilePlan("2, stop_after: 3", EnvironmentProfile.StagingStandard, 5).Steps;
        steps[4].Rollout.ShouldBe(new Rollout(2, 2, 0));
        RepeatedStepMerger.MergeRepeatedSteps([steps[4]]).Single().Step.Rollout.ShouldBe(new Rollout(2, 3, 0));
    }

    /// <summary>A step in a group that runs on other hosts has a separate failure limit for those hosts.</summary>
    [Fact]
    public void MergeRepeatedSteps_StepOnOtherHosts_KeepsStepStopAfter()
    {
        var runbook = RunbookSamples.LoadValid("""
            runbook_id: rb-rolling
            title: Rolling
            steps:
              - name: All
                hosts: "web-1, web-2, web-3"
                rollout: {at_once: 1, stop_after: 3}
                steps: [{name: Balancers, hosts: "web-4, web-5", rollout: {stop_after: 1}, command: [service, lb, reload]}]
            """);
        RepeatedStepMerger.MergeRepeatedSteps(PlanFixture.CompilePlan(CreateRequest(runbook, EnvironmentProfile.DevFlex, 5)).Steps)
            .ShouldHaveSingleItem().Step.Rollout.ShouldBe(new Rollout(1, 1, 0));
    }

    [Fact]
    public void MergeRepeatedSteps_StepOmittedForOneHost_IsShownSeparately()
    {
        var runbook = RunbookSamples.LoadValid("""
            runbook_id: rb-rolling
            title: Rolling
            steps:
              - {name: All, hosts: role=web, steps: [{name: One, command: [echo, "{{host.name}}"], when: "host.name != 'web-2'"}]}
            """);
        RepeatedStepMerger.MergeRepeatedSteps(PlanFixture.CompilePlan(CreateRequest(runbook, EnvironmentProfile.DevFlex)).Steps)
            .Select(s => (s.Step.Name, s.Step.Omitted is null)).ShouldBe([("One", true), ("One (web-2)", false)]);
    }

    /// <summary>Hosts count toward the blast radius whether they are changed sequentially or in parallel.</summary>
    [Fact]
    public void Compile_GroupOfManyHosts_BlastRadiusCountsAllHosts()
    {
        var steps = CompilePlan("1", EnvironmentProfile.StagingStandard, hosts: 100).Steps;
        steps[2].BlastRadius.ShouldBe(BlastRadius.High);
        steps[^1].BlastRadius.ShouldBe(BlastRadius.Low);
    }

    [Fact]
    public void Compile_ChangeSplitAcrossSteps_BlastRadiusCountsAllHosts()
    {
        var steps = Enumerable.Range(0, 6).Select(n =>
            $"  - {"{"}name: Restart {n}, hosts: \"{string.Join(", ", Enumerable.Range((n * 19) + 1, 19).Select(h => $"web-{h}"))}\", "
            + "command: [service, web, restart], confidence_score: 0.99, blast_radius: low}");
        var runbook = RunbookSamples.LoadValid("runbook_id: rb-split\ntitle: Split\nsteps:\n" + string.Join('\n', steps) + "\n");
        PlanFixture.CompilePlan(CreateRequest(runbook, EnvironmentProfile.StagingStandard, 150)).Steps.ShouldAllBe(
            s => s.BlastRadius == BlastRadius.High);
    }

    [Theory]
    [InlineData("[kubectl, -n, shop, rollout, restart, deployment, --all]", BlastRadius.High)]
    [InlineData("[kubectl, get, pods, -A]", BlastRadius.Low)]
    [InlineData("[kubectl, -n, shop, rollout, restart, deployment/web]", BlastRadius.Low)]
    public void Compile_ChangeToAllResources_OverridesDeclaredBlastRadius(string command, BlastRadius expected)
    {
        var runbook = RunbookSamples.LoadValid(
            $"runbook_id: rb-all\ntitle: All\nsteps:\n  - {"{"}name: One, command: {command}, confidence_score: 0.99, blast_radius: low{"}"}\n");
        var step = PlanFixture.CompilePlan(CreateRequest(runbook, EnvironmentProfile.StagingStandard)).Steps[0];
        step.BlastRadius.ShouldBe(expected);
        step.Decision.TwoKey.ShouldBe(expected == BlastRadius.High);
    }

    [Fact]
    public void Compile_ThousandHostsInWavesOfFifty_CoversEveryHost()
    {
        var runbook = RunbookSamples.LoadValid("""
            runbook_id: rb-rolling
            title: Rolling
            steps:
              - name: All
                hosts: all
                rollout: {at_once: "5%", canary: 2}
                steps: [{name: Patch, command: [df]}, {name: Restart, command: [service, web, restart]}]
            """);
        var plan = PlanFixture.CompilePlan(CreateRequest(runbook, EnvironmentProfile.DevFlex, 1000));
        plan.Steps.Length.ShouldBe(2 + (20 * 2));
        plan.Steps.Sum(s => s.Hosts.Length).ShouldBe(2000);
        plan.Steps[0].Hosts.Length.ShouldBe(2);
    }

    [Fact]
    public async Task Plan_CompiledStoredOrSent_HoldsRepeatedPartsOnceAndKeepsItsJson()
    {
        var plan = CompilePlan("1", EnvironmentProfile.DevFlex, hosts: 60);
        var json = JsonSerializer.SerializeToUtf8Bytes(plan, WireJson.Options);

        var stored = await PlanJson.ReadPlanAsync(new MemoryStream(json), CancellationToken.None);
        var sent = plan with { Steps = PlanJson.DecompressSteps(PlanJson.CompressSteps(plan.Steps)) };

        var hashed = JsonSerializer.SerializeToUtf8Bytes(plan with { Digest = "" }, WireJson.Options);
        plan.Digest.ShouldBe(Convert.ToHexStringLower(SHA256.HashData(hashed)));
        foreach (var copy in new[] { plan, stored, sent })
        {
            using var decompressed = new BrotliStream(new MemoryStream(PlanJson.CompressPlan(copy)), CompressionMode.Decompress);
            SHA256.HashData(decompressed).ShouldBe(SHA256.HashData(json));
            var (firstRestart, secondRestart) = (copy.Steps[2], copy.Steps[5]);
            secondRestart.Command.ShouldBeSameAs(firstRestart.Command);
            secondRestart.Rollback.ShouldBeSameAs(firstRestart.Rollback);
            secondRestart.Decision.ShouldBeSameAs(firstRestart.Decision);
            secondRestart.Hosts[0].ShouldBeSameAs(copy.Steps[4].Hosts[0]);
        }
    }

    [Fact]
    public void DecompressSteps_JsonExceedsLimit_Throws()
    {
        var compressed = PlanJson.CompressSteps(CompilePlan("1", EnvironmentProfile.DevFlex).Steps);
        Should.Throw<JsonException>(() => PlanJson.DecompressSteps(compressed, maxBytes: 1000)).Message.ShouldContain("larger than 1000 bytes");
    }

    private static SessionPlan CompilePlan(string atOnce, EnvironmentProfile profile, int hosts = 3) =>
        PlanFixture.CompilePlan(CreateRequest(RunbookSamples.LoadValid(Yaml.Replace("AT", atOnce, StringComparison.Ordinal)), profile, hosts));

    private static CompileRequest CreateRequest(Runbook runbook, EnvironmentProfile profile, int hosts = 3) => new()
    {
        // Round-trip through the stored format, which is what the server reads from its database.
        Runbook = RunbookLoader.LoadStored(CanonicalRunbookSerializer.ToJson(runbook)).Runbook!,
        Version = 1,
        RunbookDigest = CanonicalRunbookSerializer.ComputeDigest(runbook),
        Profile = profile,
        Policy = PolicyData.Default,
        Inventory = TargetInventory.From(Enumerable.Range(1, hosts).Select(n => new InventoryHost
        {
            Name = $"web-{n}",
            Address = $"10.0.0.{n % 250}",
            User = "deploy",
            KeyCredential = "cred-key",
            HostKeys = ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPIWIRHOhCWJXbtEp6n3OjKSjpqa9NsgWo+Nqk5GoPH4"],
            Environment = EnvironmentProfileCatalog.GetRules(profile).Environment,
            Labels = new Dictionary<string, string> { ["role"] = "web", ["site"] = "fra", ["note"] = "a b" }.ToImmutableSortedDictionary(),
        }).ToDictionary(host => host.Name, StringComparer.Ordinal)),
    };
}
