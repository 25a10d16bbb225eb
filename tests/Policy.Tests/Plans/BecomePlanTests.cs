using Cavra.Actors.Hosts;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Plans;

/// <summary>Tests plans whose steps use <c>become</c> to run as another user on their hosts.</summary>
public sealed class BecomePlanTests
{
    private const string Restart = "[systemctl, restart, nginx]";

    [Fact]
    public void Step_NamesTheAccount_AndItsHostsPassword()
    {
        var step = Compile(EnvironmentProfile.ProdStandard, "become: root");

        (step.Become, step.Rollback!.Become).ShouldBe(("root", "root"));
        step.Credentials.Select(c => c.Id).ShouldBe(["cred-key", "cred-sudo"]);
        (step.Decision.Verdict, step.Decision.Rules.Single().Id).ShouldBe((Verdict.RequireApproval, "privilege.account"));
        PlannedStepFields.GetDisplayValues(step).ShouldContain(new NamedValue("become", "root"));
    }

    [Fact]
    public void StepThatStaysWhoItIs_KnowsNothingOfThePassword()
    {
        var step = Compile(EnvironmentProfile.ProdStandard, "");

        (step.Become, step.Hosts[0].BecomeCredential).ShouldBe((null, null));
        step.Credentials.Select(c => c.Id).ShouldBe(["cred-key"]);
        step.Decision.Rules.ShouldNotContain(r => r.Id == "privilege.account");
    }

    [Fact]
    public void Account_AndTheWayToIt_AreWhatPeopleApprove()
    {
        string Digest(string fields, BecomeMethod method = BecomeMethod.Sudo) =>
            Compile(EnvironmentProfile.ProdStandard, fields, method: method).Digest;

        new[] { Digest(""), Digest("become: root"), Digest("become: postgres"), Digest("become: root", BecomeMethod.Doas) }.ShouldBeUnique();
        Digest("").ShouldBe(Digest("", BecomeMethod.Doas));
    }

    /// <summary>In this mode, approval normally comes after the steps. A step must still not run as root before it is approved.</summary>
    [Theory]
    [InlineData("become: root", Restart)]
    [InlineData("", "[sudo, systemctl, restart, nginx]")]
    public void FinalOnly_AsksBeforeAStepOfAnotherAccount(string fields, string command)
    {
        var plan = Plan(EnvironmentProfile.StagingStandard, fields, command, mode: ValidationMode.FinalOnly);

        plan.Gates.ShouldContain(g => g.BeforeStep == 2 && !g.Automatic);
    }

    [Fact]
    public void RollbackOfAnotherAccount_IsApprovedWithItsStep()
    {
        var step = Compile(EnvironmentProfile.StagingStandard, "rollback: {command: [systemctl, start, nginx], become: root}", rollback: false);

        step.Decision.Verdict.ShouldBe(Verdict.RequireApproval);
        step.Decision.Reason.ShouldStartWith("Its rollback: ");
    }

    private static PlannedStep Compile(EnvironmentProfile profile, string fields, bool rollback = true, BecomeMethod method = BecomeMethod.Sudo) =>
        Plan(profile, fields, Restart, rollback, method).Steps[1];

    private static SessionPlan Plan(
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
        var request = PlanFixture.Request(profile, mode, $"hosts: web-1\n{fields}".TrimEnd(), command, rollback: rollback);
        return PlanCompiler.Compile(request with { Hosts = new Dictionary<string, InventoryHost> { ["web-1"] = host } }).Plan.ShouldNotBeNull();
    }
}
