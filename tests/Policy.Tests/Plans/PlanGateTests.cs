using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Plans;

/// <summary>Tests where a plan requires approval in each approval mode.</summary>
public sealed class PlanGateTests
{
    private static readonly string[] BlastRadii = ["low", "medium", "high"];

    [Theory]
    [InlineData(EnvironmentProfile.ProdCritical, "low", ValidationMode.PerStep)]
    [InlineData(EnvironmentProfile.ProdStandard, "low", ValidationMode.PerStep)]
    [InlineData(EnvironmentProfile.StagingStandard, "medium", ValidationMode.PerPhase)]
    [InlineData(EnvironmentProfile.StagingStandard, "high", ValidationMode.PerStep)]
    [InlineData(EnvironmentProfile.DevFlex, "medium", ValidationMode.CriticalOnly)]
    [InlineData(EnvironmentProfile.DevFlex, "high", ValidationMode.PerStep)]
    public void Compile_NoModeRequested_UsesDefaultMode(EnvironmentProfile profile, string blastRadius, ValidationMode expected) =>
        PlanFixture.CompilePlan(PlanFixture.CreateRequest(profile, stepFields: "blast_radius: " + blastRadius)).ValidationMode.ShouldBe(expected);

    public static TheoryData<EnvironmentProfile, string, ValidationMode, bool> GetModeCases()
    {
        var data = new TheoryData<EnvironmentProfile, string, ValidationMode, bool>();
        foreach (var profile in Enum.GetValues<EnvironmentProfile>())
        {
            var isProd = profile is EnvironmentProfile.ProdCritical or EnvironmentProfile.ProdStandard;
            foreach (var blastRadius in BlastRadii)
            {
                data.Add(profile, blastRadius, ValidationMode.PerStep, true);
                data.Add(profile, blastRadius, ValidationMode.PerPhase, !isProd || blastRadius != "high");
                data.Add(profile, blastRadius, ValidationMode.CriticalOnly, !isProd);
                data.Add(profile, blastRadius, ValidationMode.FinalOnly, !isProd && blastRadius == "low");
            }
        }

        return data;
    }

    [Theory]
    [MemberData(nameof(GetModeCases))]
    public void Compile_RequestedMode_IsAllowedByProfileAndBlastRadius(
        EnvironmentProfile profile, string blastRadius, ValidationMode mode, bool allowed) =>
        PlanFixture.GetProblemCodes(PlanFixture.CreateRequest(profile, mode, "blast_radius: " + blastRadius)).ShouldBe(allowed ? [] : ["validation_mode_not_allowed"]);

    /// <summary>
    /// Checks the gates against the contract for every combination of mode, environment, blast radius, critical flag, destructive flag and
    /// confidence.
    /// </summary>
    [Fact]
    public void Compile_EveryCombination_ProducesGatesRequiredByContract()
    {
        var combinations =
            from profile in Enum.GetValues<EnvironmentProfile>()
            from mode in Enum.GetValues<ValidationMode>()
            from blast in BlastRadii
            from critical in new[] { false, true }
            from destructive in new[] { false, true }
            from confident in new[] { false, true }
            select (profile, mode, blast, critical, destructive, confident);
        var compiledCount = 0;
        foreach (var (profile, mode, blast, critical, destructive, confident) in combinations)
        {
            var step =
                $"blast_radius: {blast}\ncritical: {(critical ? "true" : "false")}\ndestructive: {(destructive ? "true" : "false")}\nconfidence_score: {(confident ? "0.95" : "0.94")}";
            var compiled = PlanCompiler.Compile(PlanFixture.CreateRequest(profile, mode, step));
            if (!compiled.Problems.IsEmpty)
                continue;
            compiledCount++;
            var twoKeys = blast == "high" || destructive;
            var automatic = compiled.Plan!.Environment != TargetEnvironment.Prod && confident && !critical && !twoKeys;
            AssertGates(
                compiled.Plan!,
                twoKeys,
                automatic,
                $"{profile} {mode} {blast} critical={critical} destructive={destructive} confident={confident}"
            );
        }

        compiledCount.ShouldBe((2 * ((3 * 8) + (2 * 8))) + (2 * ((3 * 3 * 8) + 8)));
    }

    private static void AssertGates(SessionPlan plan, bool twoKeys, bool automatic, string caseDescription)
    {
        var nonProd = plan.Environment != TargetEnvironment.Prod;
        var quorum = twoKeys ? "2 of approver" : "1 of approver";
        (int Before, string Quorum, bool Automatic)[] expected = plan.ValidationMode switch
        {
            // When requested explicitly, these two modes require approval regardless of the confidence score.
            ValidationMode.FinalOnly => twoKeys || plan.Steps[1].Critical ? [(2, quorum, false), (4, quorum, false)] : [(4, quorum, false)],
            ValidationMode.PerStep => [(1, "1 of approver", false), (2, quorum, false), (3, "1 of approver", false)],
            _ => [(1, "1 of approver", nonProd), (2, quorum, automatic), (3, "1 of approver", nonProd)],
        };
        plan.Gates.Select(g => (g.BeforeStep, g.Quorum, g.Automatic)).ShouldBe(expected, caseDescription);
        plan.Gates.ShouldAllBe(g => g.Rules.Length > 0, caseDescription);
        plan.Gates.Where(g => g.Automatic).ShouldAllBe(g => g.Rules[0].Id == "auto.confidence", caseDescription);
        var needsApproval = plan.ValidationMode switch
        {
            ValidationMode.FinalOnly => twoKeys || plan.Steps[1].Critical,
            ValidationMode.PerStep => true,
            _ => !automatic,
        };
        plan.Steps[1].Decision.Verdict.ShouldBe(needsApproval ? Verdict.RequireApproval : Verdict.Allow, caseDescription);
    }

    [Fact]
    public void Compile_PerPhase_CreatesOneGatePerPhase()
    {
        var runbook = RunbookSamples.LoadValid(
            "{runbook_id: rb-a, title: T, steps: [{name: A, command: [ls]}, {name: B, command: [ls]}], postchecks: [{name: C, command: [ls]}]}"
        );
        var plan = PlanFixture.CompilePlan(
            PlanFixture.CreateRequest(EnvironmentProfile.StagingStandard) with
            {
                Runbook = runbook,
                Mode = ValidationMode.PerPhase,
            }
        );
        plan.Gates.Select(g => string.Join(",", g.StepNumbers)).ShouldBe(["1,2", "3"]);
    }

    [Fact]
    public void Compile_FinalOnly_CreatesOneGateAfterLastStep()
    {
        var plan = PlanFixture.CompilePlan(PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, ValidationMode.FinalOnly));
        var gate = plan.Gates.ShouldHaveSingleItem();
        (gate.BeforeStep, gate.StepNumbers[0], gate.Automatic).ShouldBe((4, 3, false));
        plan.Steps.Select(s => s.ApprovalPolicy).ShouldBe(["none", "none", "1 of approver"]);
    }

    [Fact]
    public void Compile_PerPhaseWithSeveralQuorums_RequiresAllQuorums()
    {
        var runbook = RunbookSamples.LoadValid(
            "{runbook_id: rb-a, title: T, environments: [dev], steps: [{name: A, command: [ls], approval: {quorum: 1 of sre}}, {name: B, command: [ls], approval: {quorum: 1 of dba or 2 of sre}}, {name: C, command: [ls], destructive: true}]}"
        );
        var plan = PlanFixture.CompilePlan(
            PlanFixture.CreateRequest(EnvironmentProfile.DevFlex) with { Runbook = runbook, Mode = ValidationMode.PerPhase });
        plan.Gates.ShouldHaveSingleItem().Quorum.ShouldBe("1 of sre and (1 of dba or 2 of sre)");
    }

    [Theory]
    [InlineData("confidence_score: 1", EnvironmentProfile.DevFlex, true)]
    [InlineData("confidence_score: 1", EnvironmentProfile.StagingStandard, true)]
    [InlineData("confidence_score: 1", EnvironmentProfile.ProdStandard, false)]
    [InlineData("confidence_score: 0.95", EnvironmentProfile.DevFlex, true)]
    [InlineData("confidence_score: 0.9499", EnvironmentProfile.DevFlex, false)]
    [InlineData("", EnvironmentProfile.DevFlex, false)]
    [InlineData("confidence_score: 0.5\nauto_approve_threshold: 0.5", EnvironmentProfile.DevFlex, true)]
    [InlineData("confidence_score: 1\nblast_radius: medium", EnvironmentProfile.DevFlex, true)]
    [InlineData("confidence_score: 1\nblast_radius: high", EnvironmentProfile.DevFlex, false)]
    [InlineData("confidence_score: 1\ncritical: true", EnvironmentProfile.DevFlex, false)]
    [InlineData("confidence_score: 1\ndestructive: true", EnvironmentProfile.DevFlex, false)]
    public void Compile_AutoApproval_RequiresConfidenceLowRiskAndNonProd(string step, EnvironmentProfile profile, bool automatic) =>
        PlanFixture.CompilePlan(PlanFixture.CreateRequest(profile, ValidationMode.PerPhase, step)).Gates[1].Automatic.ShouldBe(automatic);

    [Fact]
    public void Compile_CriticalStepInAnyMode_RequiresApprovalFirst()
    {
        foreach (var mode in Enum.GetValues<ValidationMode>())
            PlanFixture.CompilePlan(PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, mode, "critical: true\nconfidence_score: 1"))
                .Gates.ShouldContain(g => g.BeforeStep == 2 && !g.Automatic, mode.ToString());
    }

    [Fact]
    public void Compile_PerStepByDefault_AutoApprovesConfidentSteps() =>
        PlanFixture.CompilePlan(PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, stepFields: "blast_radius: high"))
            .Gates.Select(g => g.Automatic).ShouldBe([true, false, true]);

    [Fact]
    public void C06_Compile_ConfidenceScoreAsInput_IsRejected() =>
        PlanFixture.GetProblemCodes(PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, inputs: ("confidence_score", "1.0"))).ShouldBe(["inputs_invalid"]);

    [Theory]
    [InlineData(EnvironmentProfile.ProdStandard)]
    [InlineData(EnvironmentProfile.ProdCritical)]
    public void Compile_ApproveOnceInProd_CreatesOneGateForAllKnownSteps(EnvironmentProfile profile)
    {
        var plan = PlanFixture.CompilePlan(
            PlanFixture.CreateRequest(profile, stepFields: "blast_radius: high\nid: a\noutputs: [{name: x, pattern: '[a-z]+'}]") with { ApproveOnce = true });

        var gate = plan.Gates.ShouldHaveSingleItem();
        gate.StepNumbers.ShouldBe([1, 2, 3]);
        (gate.BeforeStep, gate.Automatic, gate.Quorum).ShouldBe((1, false, "2 of approver"));
    }
}
