using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Testing.Hosts;

namespace Cavra.Actors.Policy.Tests.Plans;

/// <summary>A preview from a signed commit is treated as reviewed by the signer. Other approval requirements still apply.</summary>
public sealed class ReviewedPreviewTests
{
    private const string PlaybookStep = "connector: ansible, folder: playbooks, hosts: web-1, command: [site.yml], preview: {command: [site.yml, --check]}";
    private static readonly RunbookOrigin SignedOrigin = new("ops", new string('c', 40), "site.yaml") { Signed = true };

    [Fact]
    public void Compile_PreviewFromSignedCommit_IsAutoApprovedInProd()
    {
        var plan = CompilePlan(SignedOrigin);

        var (preview, step) = (plan.Gates.Single(g => g.StepNumbers.Contains(1)), plan.Gates.Single(g => g.StepNumbers.Contains(2)));
        (preview.Automatic, step.Automatic).ShouldBe((true, false));
        preview.Rules[0].Reason.ShouldContain("ops@cccccccc:site.yaml");
        plan.Steps[0].Decision.Rules.Select(r => r.Id).ShouldBe(["preview.reviewed", "privilege.account"]);
        plan.Steps[0].ApprovalPolicy.ShouldBe("automatic");
    }

    [Fact]
    public void Compile_PreviewWithoutSignedCommit_RequiresApproval()
    {
        foreach (var origin in new[] { null, SignedOrigin with { Signed = false } })
            CompilePlan(origin).Gates.Single(g => g.StepNumbers.Contains(1)).Automatic.ShouldBeFalse();
    }

    [Theory]
    [InlineData("- {id: web, when: 'hosts.exists(h, h.role == \"web\")', approval: 1 of web}", "requirement.web")]
    [InlineData("- {id: all, when: 'true', deny: Not today}", "requirement.all")]
    public void Compile_SignedPreviewMatchesRequirement_StillAppliesRequirement(string requirement, string rule)
    {
        var plan = CompilePlan(SignedOrigin, "requirements:\n  " + requirement);

        plan.Steps[0].Decision.Rules.ShouldContain(r => r.Id == rule);
        plan.Steps[0].Decision.Rules.ShouldNotContain(r => r.Id == "preview.reviewed");
        plan.Gates.Single(g => g.StepNumbers.Contains(1)).Automatic.ShouldBeFalse();
    }

    /// <summary>A destructive command requires two approvers, even in a preview.</summary>
    [Fact]
    public void Compile_DestructiveSignedPreview_RequiresTwoApprovers() =>
        CompilePlan(SignedOrigin, step: "hosts: web-1, command: [ls], preview: {command: [shutdown, -r, now]}, become: root").Steps[0].Quorum.ShouldStartWith("2 of");

    private static SessionPlan CompilePlan(RunbookOrigin? origin, string requirements = "", string step = PlaybookStep)
    {
        var loaded = RunbookLoader.Load($"runbook_id: rb-a\ntitle: A\nsteps:\n  - {{name: X, irreversible: false, rollback: {{command: [ls]}}, {step}}}\n"
            .Replace("rollback: {command: [ls]}", step == PlaybookStep ? "rollback: {command: [site.yml]}" : "rollback: {command: [ls]}", StringComparison.Ordinal));
        loaded.Problems.ShouldBeEmpty();
        var folder = new StepFolder("playbooks", 1, new string('a', 64));
        var text = File.ReadAllText(RepositoryPaths.GetPath("policies", "data.yaml"));
        var request = new CompileRequest
        {
            Inventory = TargetInventory.From(SampleInventory.ForEnvironment(TargetEnvironment.Prod)),
            Runbook = StepFolder.AttachStoredFolders(loaded.Runbook!, new Dictionary<string, StepFolder> { [folder.Path] = folder }),
            Version = 1,
            RunbookDigest = "",
            Profile = EnvironmentProfile.ProdStandard,
            Policy = PolicyData.Load(text + "\n" + requirements, out var problems) ?? throw new InvalidOperationException(string.Join("; ", problems)),
            Origin = origin,
        };
        var initialPlan = PlanCompiler.Compile(request).Plan!;
        var actor = new Actor { Subject = "ann", Tenant = new TenantId("t"), Source = SessionSource.Person };
        var change = ChangeRequest.ForNewSession(actor, "INC-1", new(2026, 3, 2, 9, 0, 0, TimeSpan.Zero), request, initialPlan);
        return PlanCompiler.Compile(request with { Requirements = PlanRequirementChecker.EvaluatePlan(request.Policy, initialPlan, change) }).Plan!;
    }
}
