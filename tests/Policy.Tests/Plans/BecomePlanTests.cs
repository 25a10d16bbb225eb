using Cavra.Actors.Hosts;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Plans;

/// <summary>Tests plans whose steps use <c>become</c> to run as another user on their hosts.</summary>
public sealed class BecomePlanTests
{
    private const string RestartCommand = "[systemctl, restart, nginx]";

    [Fact]
    public void Compile_BecomeStep_IncludesUserAndSudoCredential()
    {
        var step = CompileStep(EnvironmentProfile.ProdStandard, "become: root");

        (step.Become, step.Rollback!.Become).ShouldBe(("root", "root"));
        step.Credentials.Select(c => c.Id).ShouldBe(["cred-key", "cred-sudo"]);
        (step.Decision.Verdict, step.Decision.Rules.Single().Id).ShouldBe((Verdict.RequireApproval, "privilege.account"));
        PlannedStepFields.GetDisplayValues(step).ShouldContain(new NamedValue("become", "root"));
    }

    [Fact]
    public void Compile_StepWithoutBecome_OmitsSudoCredential()
    {
        var step = CompileStep(EnvironmentProfile.ProdStandard, "");

        (step.Become, step.Hosts[0].BecomeCredential).ShouldBe((null, null));
        step.Credentials.Select(c => c.Id).ShouldBe(["cred-key"]);
        step.Decision.Rules.ShouldNotContain(r => r.Id == "privilege.account");
    }

    [Fact]
    public void Compile_DifferentBecomeUserOrMethod_ChangesDigest()
    {
        string GetDigest(string fields, BecomeMethod method = BecomeMethod.Sudo) =>
            CompileStep(EnvironmentProfile.ProdStandard, fields, method: method).Digest;

        new[] { GetDigest(""), GetDigest("become: root"), GetDigest("become: postgres"), GetDigest("become: root", BecomeMethod.Doas) }.ShouldBeUnique();
        GetDigest("").ShouldBe(GetDigest("", BecomeMethod.Doas));
    }

    /// <summary>In this mode, approval normally comes after the steps. A step must still not run as root before it is approved.</summary>
    [Theory]
    [InlineData("become: root", RestartCommand)]
    [InlineData("", "[sudo, systemctl, restart, nginx]")]
    public void Compile_PrivilegedStepInFinalOnlyMode_RequiresApprovalFirst(string fields, string command)
    {
        var plan = CompilePlan(EnvironmentProfile.StagingStandard, fields, command, mode: ValidationMode.FinalOnly);

        plan.Gates.ShouldContain(g => g.BeforeStep == 2 && !g.Automatic);
    }

    [Fact]
    public void Compile_RollbackWithBecome_RequiresStepApproval()
    {
        var step = CompileStep(EnvironmentProfile.StagingStandard, "rollback: {command: [systemctl, start, nginx], become: root}", rollback: false);

        step.Decision.Verdict.ShouldBe(Verdict.RequireApproval);
        step.Decision.Reason.ShouldStartWith("Its rollback: ");
    }

    private static PlannedStep CompileStep(
        EnvironmentProfile profile, string fields, bool rollback = true, BecomeMethod method = BecomeMethod.Sudo) =>
        CompilePlan(profile, fields, RestartCommand, rollback, method).Steps[1];

    private static SessionPlan CompilePlan(
        EnvironmentProfile profile, string fields, string command, bool rollback = true, BecomeMethod method = BecomeMethod.Sudo,
        ValidationMode? mode = null)
    {
        var host = new InventoryHost
        {
            Name = "web-1",
            Address = "10.0.0.1",
            User = "deploy",
            KeyCredential = "cred-key",
            HostKeys = ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFaKLdoaiNd5hlGNmr9VX3c0E2bTyOJZp5y0XIqfQz9a"],
            BecomeMethod = method,
            BecomeCredential = method == BecomeMethod.Sudo ? "cred-sudo" : null,
            Environment = EnvironmentProfileCatalog.GetRules(profile).Environment,
        };
        var request = PlanFixture.CreateRequest(profile, mode, $"hosts: web-1\n{fields}".TrimEnd(), command, rollback: rollback);
        var inventory = TargetInventory.From(new Dictionary<string, InventoryHost> { ["web-1"] = host });
        return PlanCompiler.Compile(request with { Inventory = inventory }).Plan.ShouldNotBeNull();
    }
}
