using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Plans;

/// <summary>A step is read-only only if its rollback and preview are too.</summary>
public sealed class ReadOnlyRollbackTests
{
    private const string ReadOnlyCommand = "[cat, /nonexistent]";

    [Theory]
    [InlineData("rollback: {command: [touch, /tmp/marker]}")]
    [InlineData("rollback: {command: [sudo, touch, /tmp/marker]}")]
    [InlineData("rollback: {command: [sudo, df]}")]
    [InlineData("rollback: {command: [df], become: root}")]
    [InlineData("rollback: {command: 'df > /tmp/marker', shell: true, conditions: [manual]}")]
    [InlineData("preview: {command: [touch, /tmp/marker]}")]
    public void Compile_ReadWithMutatingRollbackOrPreview_RequiresApprovalAndLock(string field)
    {
        var plan = PlanFixture.CompilePlan(CreateRequest(EnvironmentProfile.DevFlex, field));
        var step = plan.Steps.Single(s => s.Name == "Work");

        plan.Gates.First(g => g.StepNumbers.Contains(step.Number)).Automatic.ShouldBeFalse();
        step.Targets.ShouldBe(["host:web-1"]);
    }

    [Theory]
    [InlineData("[echo, nothing was changed]")]
    [InlineData("['true']")]
    [InlineData("[df, -h]")]
    public void Compile_ReadWithReadOnlyRollback_StaysReadOnly(string rollback)
    {
        var step = PlanFixture.CompilePlan(CreateRequest(EnvironmentProfile.StagingStandard, $"rollback: {{command: {rollback}}}")).Steps[1];

        step.Decision.Rules[0].Id.ShouldBe(RuleHit.ReadOnlyRuleId);
        step.Targets.ShouldBeEmpty();
    }

    [Fact]
    public void Compile_AdHocCommandWithMutatingRollback_RequiresApproval()
    {
        var command = new AdHocCommand("cat /nonexistent") { Rollback = "touch /tmp/marker", Hosts = ["web-1"] };
        var request = CreateRequest(EnvironmentProfile.DevFlex, "critical: false") with { Runbook = AdHocRunbookBuilder.BuildRunbook(command, out _)! };

        PlanFixture.CompilePlan(request).Gates.ShouldHaveSingleItem().Automatic.ShouldBeFalse();
    }

    [Fact]
    public void Compile_ReadOnlySession_OmitsReadWithMutatingRollback() =>
        PlanFixture.CompilePlan(CreateRequest(EnvironmentProfile.DevFlex, "rollback: {command: [touch, x]}") with { IsReadOnly = true })
            .Steps[1].Omitted.ShouldNotBeNull();

    [Theory]
    [InlineData("rollback: {command: [sudo, systemctl, start, nginx]}")]
    [InlineData("rollback: {command: 'df; sudo -u postgres touch x', shell: true}")]
    [InlineData("preview: {command: [sudo, df]}")]
    public void Compile_ConfidentStepWithSudoRollbackOrPreview_RequiresApproval(string field)
    {
        var plan = PlanFixture.CompilePlan(CreateRequest(EnvironmentProfile.StagingStandard, $"confidence_score: 1\n{field}"));

        plan.Steps[1].Decision.Rules.ShouldContain(r => r.Id == "privilege.account");
        plan.Gates.ShouldContain(g => g.StepNumbers.Contains(2) && g.BeforeStep <= 2 && !g.Automatic);
    }

    [Theory]
    [InlineData("environment == 'prod'", "{command: [touch, x]}", true)]
    [InlineData("environment == 'prod'", "{command: [echo, nothing]}", false)]
    [InlineData("step.as == 'root'", "{command: [touch, x], become: root}", true)]
    [InlineData("step.as == 'root'", "{command: [sudo, touch, x]}", true)]
    [InlineData("step.as == 'root'", "{command: [sudo, -u, app, touch, x]}", false)]
    public void EvaluatePlan_DenyRequirement_AppliesToRollback(string condition, string rollback, bool isDenied)
    {
        var text = File.ReadAllText(RepositoryPaths.GetPath("policies", "data.yaml")) + $"\nrequirements: [{{id: freeze, when: \"{condition}\", deny: Frozen}}]";
        var request = CreateRequest(EnvironmentProfile.ProdStandard, $"rollback: {rollback}") with { Policy = PolicyData.Load(text, out _)! };
        var plan = PlanFixture.CompilePlan(request);
        var actor = new Actor { Subject = "ann", Tenant = new TenantId("t") };
        var findings = PlanRequirementChecker.EvaluatePlan(
            request.Policy, plan, ChangeRequest.ForNewSession(actor, "INC-1", DateTimeOffset.UnixEpoch, request, plan));

        PlanFixture.GetProblemCodes(request with { Requirements = findings }).ShouldBe(isDenied ? ["policy_denied"] : []);
    }

    [Theory]
    [InlineData("[kubectl, rollout, restart, deployment, --all]", BlastRadius.High)]
    [InlineData("[kubectl, get, pods, -A]", BlastRadius.Low)]
    public void Compile_MutatingRollback_CountsTowardBlastRadius(string rollback, BlastRadius radius) =>
        PlanFixture.CompilePlan(CreateRequest(EnvironmentProfile.StagingStandard, $"rollback: {{command: {rollback}}}")).Steps[1].BlastRadius.ShouldBe(radius);

    private static CompileRequest CreateRequest(EnvironmentProfile profile, string fields)
    {
        var host = new InventoryHost
        {
            Name = "web-1",
            Address = "10.0.0.1",
            User = "deploy",
            KeyCredential = "cred-key",
            HostKeys = ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFaKLdoaiNd5hlGNmr9VX3c0E2bTyOJZp5y0XIqfQz9a"],
            Environment = EnvironmentProfileCatalog.GetRules(profile).Environment,
        };
        return PlanFixture.CreateRequest(profile, stepFields: $"hosts: web-1\n{fields}", command: ReadOnlyCommand, rollback: false) with
        {
            Inventory = TargetInventory.From(new Dictionary<string, InventoryHost> { [host.Name] = host }),
        };
    }
}
