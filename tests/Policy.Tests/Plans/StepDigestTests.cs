using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Properties;
using FsCheck;
using FsCheck.Fluent;

namespace Cavra.Actors.Plans;

/// <summary>Covers invariants C01 and C02: the step that runs is exactly the step that was approved.</summary>
public sealed class StepDigestTests
{
    private static readonly SessionPlan Plan = PlanFixture.CompilePlan(PlanFixture.CreateRequest(EnvironmentProfile.ProdStandard));
    private static readonly StepOrigin Origin = StepOrigin.FromPlan(Plan);
    private static readonly PlannedStep Step = Plan.Steps[1];

    public static TheoryData<string> GetChangedFieldNames() => [.. CreateChangedSteps().Keys];

    [Theory]
    [MemberData(nameof(GetChangedFieldNames))]
    public void C02_ComputeForStep_AnyExecutedFieldChanged_ChangesDigest(string change) =>
        StepDigest.ComputeForStep(CreateChangedSteps()[change], Origin).ShouldNotBe(Step.Digest);

    [Fact]
    public void ComputeForStep_OriginChanged_ChangesDigest()
    {
        StepOrigin[] otherOrigins =
        [
            Origin with
            {
                RunbookId = "rb-x",
            },
            Origin with
            {
                RunbookVersion = 4,
            },
            Origin with
            {
                RunbookDigest = "x",
            },
            Origin with
            {
                Profile = EnvironmentProfile.ProdCritical,
            },
        ];
        otherOrigins.Select(o => StepDigest.ComputeForStep(Step, o)).Append(Step.Digest).Distinct().Count().ShouldBe(5);
        otherOrigins.Select(o => StepDigest.ComputeForRollback(Step, o)).Append(Step.RollbackDigest).Distinct().Count().ShouldBe(5);
        Step.RollbackDigest.ShouldNotBe(Step.Digest);
    }

    [Fact]
    public void ComputeForStep_NonExecutedFieldsChanged_KeepsDigest()
    {
        var equivalentStep = Step with
        {
            Digest = "x",
            RollbackDigest = "y",
            ApprovalPolicy = "none",
            Quorum = "2 of sre",
            MaxRetries = 9,
            Decision = Step.Decision with { Reason = "other" },
        };
        StepDigest.ComputeForStep(equivalentStep, Origin).ShouldBe(Step.Digest);
    }

    /// <summary>Two different argument vectors never have the same encoding, regardless of where the arguments are split.</summary>
    [Fact]
    public void ComputeForStep_RandomArgvPairs_DigestsMatchOnlyIfArgvMatches()
    {
        var argv = ArbMap
            .Default.GeneratorFor<NonNull<string>>()
            .Select(s => new string([.. s.Get.Where(c => !char.IsSurrogate(c))]))
            .NonEmptyListOf()
            .Select(l => l.ToImmutableArray());
        Prop.ForAll(Arb.From(argv.Two()), pair =>
        {
            var a = StepDigest.ComputeForStep(Step with { Command = new StepCommand { Argv = pair.Item1 } }, Origin);
            var b = StepDigest.ComputeForStep(Step with { Command = new StepCommand { Argv = pair.Item2 } }, Origin);
            return (a == b) == pair.Item1.SequenceEqual(pair.Item2);
        }).Check(Reproducible.Cases(300));
    }

    [Theory]
    [InlineData(new[] { "a", "bc" }, new[] { "ab", "c" })]
    [InlineData(new[] { "a", "" }, new[] { "a" })]
    [InlineData(new[] { "a b" }, new[] { "a", "b" })]
    public void ComputeForStep_DifferentArgumentBoundaries_ChangesDigest(string[] first, string[] second) =>
        StepDigest
            .ComputeForStep(Step with { Command = new StepCommand { Argv = [.. first] } }, Origin)
            .ShouldNotBe(StepDigest.ComputeForStep(Step with { Command = new StepCommand { Argv = [.. second] } }, Origin));

    [Fact]
    public void C01_C02_ComputeToken_IsUniquePerTenantSessionWorkerStepAndAttempt()
    {
        string[] tokens =
        [
            ComputeToken("a", 1, 2, 1, "d", "r"), ComputeToken("b", 1, 2, 1, "d", "r"), ComputeToken("a", 2, 2, 1, "d", "r"), ComputeToken("a", 1, 3, 1, "d", "r"),
            ComputeToken("a", 1, 2, 2, "d", "r"), ComputeToken("a", 1, 2, 1, "e", "r"), ComputeToken("a", 1, 2, 1, "d", "s"), ComputeToken("a", 1, 2, 1, "d", "r", "w2"),
        ];
        tokens.Distinct().Count().ShouldBe(tokens.Length);
        tokens.ShouldAllBe(t => t.StartsWith("appr-"));
        ComputeToken("a", 1, 2, 1, "d", "r").ShouldBe(tokens[0]);
    }

    private static string ComputeToken(string tenant, long session, int step, int attempt, string digest, string revision, string worker = "w1") =>
        ApprovalBinding.ComputeToken(new TenantId(tenant), new SessionId(session), new WorkerId(worker), step, attempt, digest, revision);

    private static Dictionary<string, PlannedStep> CreateChangedSteps() => new(StringComparer.Ordinal)
    {
        ["number"] = Step with { Number = 9 },
        ["name"] = Step with { Name = "x" },
        ["phase"] = Step with { Phase = StepPhase.Postcheck },
        ["command"] = Step with { Command = new StepCommand { Argv = ["echo", "hello!"] } },
        ["shell"] = Step with { Command = Step.Command with { Shell = true } },
        ["timeout"] = Step with { TimeoutSeconds = 1 },
        ["cwd"] = Step with { WorkingDirectory = "/tmp" },
        ["blast"] = Step with { BlastRadius = BlastRadius.High },
        ["critical"] = Step with { Critical = true },
        ["destructive"] = Step with { Destructive = true },
        ["idempotent"] = Step with { Idempotent = true },
        ["irreversible"] = Step with { Irreversible = true },
        ["requires_rollback"] = Step with { RequiresRollback = false },
        ["on_failure"] = Step with { OnFailure = OnFailure.Pause },
        ["no rollback"] = Step with { Rollback = null },
        ["rollback"] = Step with { Rollback = Step.Rollback! with { Command = new StepCommand { Argv = ["echo", "x"] } } },
        ["rollback timeout"] = Step with { Rollback = Step.Rollback! with { TimeoutSeconds = 1 } },
        ["rollback conditions"] = Step with { Rollback = Step.Rollback! with { Conditions = ["manual"] } },
        ["credentials"] = Step with { Credentials = [new CredentialUse("c", null, 60)] },
        ["credential env"] = Step with { Credentials = [new CredentialUse("c", "E", 60)] },
        ["expect"] = Step with { Expect = new StepExpectation(1, null) },
        ["expect text"] = Step with { Expect = new StepExpectation(0, "") },
        ["writable"] = Step with { Writable = ["/srv"] },
        ["network"] = Step with { Network = ["/srv"] },
        ["targets"] = Step with { Targets = ["/srv"] },
        ["budget"] = Step with { ActionBudget = new ActionBudget(1, 1) },
        ["sandbox"] = Step with { SandboxProfile = "dev-flex" },
        ["policy"] = Step with { Decision = Step.Decision with { Revision = "x" } },
    };
}
