using Cavra.Actors.Databases;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Plans.Admission;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Presets;

public sealed class InspectionStageTests
{
    private const string Edit = "{hosts: web-1, command: sed -i s/a/b/ /srv/a.conf, irreversible: true}";
    private const string EditEach = "{hosts: web-1, for_each: [a, b], command: 'sed -i s/a/b/ /srv/{{item}}.conf', irreversible: true}";
    private const string Scale = "{cluster: prod-eu, command: kubectl scale deployment web --replicas=3, irreversible: true}";
    private const string Update = "{database: shop, sql: UPDATE orders SET n = 1 WHERE id = 2, irreversible: true}";
    private const string Alter = "{database: shop, sql: ALTER TABLE orders ADD n int, irreversible: true}";

    [Theory]
    [InlineData(EditEach, "cat /srv/a.conf /srv/b.conf")]
    [InlineData("{hosts: web-1, for_each: [a, b], command: [sed, -i, s/a/b/, '/srv/{{item}}'], irreversible: true}", "cat /srv/a /srv/b")]
    [InlineData("{cluster: prod-eu, command: helm rollback web 3, irreversible: true}", "helm rollback web 3")]
    [InlineData(Update, @"\check")]
    public void RunbookStep_GetsAnEstimate_AndKeepsItsPlan(string step, string read)
    {
        var request = CreateRequest(step);

        var compiled = Compile(request);

        string.Join(' ', compiled.Estimates.ShouldHaveSingleItem().Inspection.Command.Argv).ShouldBe(read);
        compiled.Plan!.Digest.ShouldBe(Compile(request with { InspectsChanges = false }).Plan!.Digest);
    }

    [Theory]
    [InlineData("{hosts: web-1, command: cat /srv/a.conf, critical: true}")]
    [InlineData("{hosts: web-1, command: sed -i s/a/b/ /srv/a.conf, preview: auto, irreversible: true}")]
    [InlineData("{cluster: prod-eu, command: kubectl exec web -- touch /ready, irreversible: true}")]
    public void ReadOrPreviewedOrUnboundedStep_GetsNoEstimate(string step) => Compile(CreateRequest(step)).Estimates.ShouldBeEmpty();

    [Theory]
    [InlineData(Edit)]
    [InlineData(Scale)]
    [InlineData(Update)]
    public void NobodyWatchesOrReadsNeedApproval_NoEstimate(string step)
    {
        var request = CreateRequest(step);
        CompileRequest[] variants =
        [
            request with { IsUnattended = true },
            request with { DeclinesDiff = true },
            request with { Mode = ValidationMode.PerStep },
            request with { Policy = PolicyData.Default },
        ];

        variants.SelectMany(variant => PlanCompiler.Compile(variant).Estimates).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(Scale, Scale, false)]
    [InlineData(Alter, Update, false)]
    [InlineData(Update, Update, true)]
    public void EarlierChange_MakesTheResultUnknown_OnlyIfItCanAffectIt(string first, string second, bool isKnown) =>
        Compile(CreateRequest(first, second)).Estimates.Single(estimate => estimate.StepNumber == 2).Inspection.IsBinding.ShouldBe(isKnown);

    [Fact]
    public void CredentialFile_IsNotRead()
    {
        var compiled = Compile(CreateRequest("{hosts: web-1, command: sed -i s/a/b/ /home/deploy/.pgpass, irreversible: true}"));

        compiled.Plan!.Steps[0].Inspection.ShouldNotBeNull().Items.ShouldBeEmpty();
    }

    [Fact]
    public void RequirementOnReads_PreventsTheInspection()
    {
        var policy = TeamPlanFixture.LoadPolicy("requirements: [{id: all, when: 'true', reads: true, approval: 1 of approver}]");
        var request = CreateRequest(Edit) with { Policy = policy };
        var compiled = Compile(request);
        var actor = new Actor { Subject = "ada", Tenant = new("demo"), Roles = ["operator"] };
        var change = ChangeRequest.ForNewSession(actor, "INC-1", DateTimeOffset.UnixEpoch, request, compiled.Plan!);

        compiled.Plan!.Steps[0].InspectsItself.ShouldBeTrue();
        PlanRequirementApplier.Apply(request, compiled, change, emergencyReason: null).Plan!.Steps[0].InspectsItself.ShouldBeFalse();
    }

    [Theory]
    [InlineData("none", true)]
    [InlineData("cat", false)]
    public async Task ExternalEngine_DecidesOnTheReadsOfACommand_InTheSameQuery(string deniedProgram, bool showsDiff)
    {
        var command = new AdHocCommand("sed -i s/a/b/ /srv/a.conf") { Hosts = ["web-1"] };
        var request = CreateRequest(Edit) with { Runbook = AdHocRunbookBuilder.BuildRunbook(command, out _)! };
        var engine = new EngineStandIn(deniedProgram);

        var decisions = await ExternalPolicyDecisions.QueryEngineAsync(
            engine, Compile(request), request.Policy, TestContext.Current.CancellationToken);

        Compile(request with { ExternalDecisions = decisions }).Plan!.Steps.ShouldHaveSingleItem().Inspection!.ShowsDiff.ShouldBe(showsDiff);
    }

    private static CompileRequest CreateRequest(params string[] steps)
    {
        var shop = new InventoryDatabase
        {
            Name = "shop",
            Environment = TargetEnvironment.Prod,
            Url = "postgresql://db.example/shop",
            ReadCredential = "cred-read",
            WriteCredential = "cred-write",
        };
        var request = TeamPlanFixture.CreateRequest(steps);
        return request with
        {
            InspectsChanges = true,
            Inventory = request.Inventory.With(new Dictionary<string, InventoryDatabase> { ["shop"] = shop }),
        };
    }

    private static CompiledPlan Compile(CompileRequest request)
    {
        var compiled = PlanCompiler.Compile(request);
        compiled.Problems.Select(problem => problem.ToString()).ShouldBeEmpty();
        return compiled;
    }

    private sealed class EngineStandIn(string deniedProgram) : IExternalPolicyEngine
    {
        public bool IsConfigured => true;

        public long FailureCount => 0;

        public Task<ImmutableArray<PolicyDecision>> EvaluateAsync(ImmutableArray<PolicyQuestion> questions, CancellationToken cancellationToken) =>
            Task.FromResult(questions.Select(Decide).ToImmutableArray());

        private PolicyDecision Decide(PolicyQuestion question) => new()
        {
            Verdict = question.Command.Argv[0] == deniedProgram ? Verdict.Deny : Verdict.Allow,
            Reason = "stand-in",
            Rules = [new("stand-in", "stand-in")],
            Revision = "1",
        };
    }
}
