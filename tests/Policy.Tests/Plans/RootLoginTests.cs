using Cavra.Actors.Hosts;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Presets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Plans;

public sealed class RootLoginTests
{
    [Theory]
    [InlineData("{}", true, Verdict.RequireApproval)]
    [InlineData("{root_logins: ordinary}", true, Verdict.Allow)]
    [InlineData("{root_logins: privileged}", false, Verdict.Allow)]
    [InlineData("{root_logins: privileged}", true, Verdict.RequireApproval)]
    public void Read_ThroughARootLogin_NeedsApprovalUnlessThePolicyOptsOut(string settings, bool isRoot, Verdict expected)
    {
        var question = new PolicyQuestion
        {
            Profile = EnvironmentProfile.ProdStandard,
            Command = new() { Argv = ["cat", "/srv/app.conf"] },
            IsOnHosts = true,
            HasRootLogin = isRoot,
        };

        PolicyEvaluator.Evaluate(question, PolicyData.Load($"preset: team\nsettings: {settings}\n", out _)!).Verdict.ShouldBe(expected);
    }

    [Fact]
    public void Read_ThroughARootLoginWithFinalApproval_IsApprovedBeforeItRuns()
    {
        var request = TeamPlanFixture.CreateRequest(["{name: S, hosts: web-1, command: [cat, /srv/app.conf]}"], EnvironmentProfile.StagingStandard);
        var hosts = request.Inventory.Get<InventoryHost>().ToImmutableDictionary(host => host.Key, host => host.Value with { User = "root" });

        var plan = TeamPlanFixture.Compile(request with { Inventory = request.Inventory.With(hosts), Mode = ValidationMode.FinalOnly });

        plan.Gates.ShouldContain(gate => gate.BeforeStep == 1 && !gate.Automatic);
    }
}
