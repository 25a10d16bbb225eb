using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Plans;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests.StepConnectors;

/// <summary>A read-only step loses the permissions that its runbook declares for changes.</summary>
public sealed class ReadOnlyStepEnforcerTests
{
    [Theory]
    [InlineData("status", false)]
    [InlineData("restart", true)]
    public void CreateLaunch_HostStep_KeepsServicesOnlyIfMutating(string verb, bool keepsServices)
    {
        var step = CompileStep($"[systemctl, {verb}, nginx]", "connector: host\nservices: [nginx]");

        var launch = StepConnectorRegistry.GetForStep(step).CreateLaunch(new ConnectorCall(step, step.Command, null, "nonce"));

        launch.Services.ShouldBe(keepsServices ? ["nginx"] : []);
    }

    [Theory]
    [InlineData("[cat, /srv/app/a.db]", "/srv/app /srv/app2")]
    [InlineData("[sqlite3, /srv/app/a.db, select 1]", "/srv/app2")]
    [InlineData("[sqlite3, -json, /srv/app2/a.db, select 1]", "/srv/app")]
    [InlineData("[sqlite3, 'file:///srv/app/a.db?mode=ro', select 1]", "/srv/app2")]
    [InlineData("[sqlite3, /srv/app/../app2/a.db, select 1]", "/srv/app")]
    [InlineData("[sqlite3, ':memory:', select 1]", "/srv/app /srv/app2")]
    [InlineData("[sqlite3, a.db, select 1]", "")]
    [InlineData("[touch, /srv/app/a]", "")]
    public void FindReadOnlyPaths_WritablePaths_ExcludesSqliteDatabaseFolder(string command, string readOnly) =>
        string.Join(' ', ReadOnlyStepEnforcer.FindReadOnlyPaths(CompileStep(command, "writable: [/srv/app, /srv/app2]"))).ShouldBe(readOnly);

    private static PlannedStep CompileStep(string command, string fields) =>
        PlanFixture.CompilePlan(
            PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, command: command, stepFields: fields, rollback: false)).Steps[1];
}
