using Cavra.Actors.Plans;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.StepConnectors;

/// <summary>A read-only step loses the permissions that its runbook declares for changes.</summary>
public sealed class ReadOnlyStepTests
{
    [Theory]
    [InlineData("status", false)]
    [InlineData("restart", true)]
    public void HostStep_KeepsItsServices_OnlyIfItChangesSomething(string verb, bool keepsServices)
    {
        var step = Plan($"[systemctl, {verb}, nginx]", "connector: host\nservices: [nginx]");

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
    public void WritablePaths_BecomeReadOnly_UnlessTheyHoldASqliteDatabase(string command, string readOnly) =>
        string.Join(' ', ReadOnlyStepEnforcer.FindReadOnlyPaths(Plan(command, "writable: [/srv/app, /srv/app2]"))).ShouldBe(readOnly);

    private static PlannedStep Plan(string command, string fields) =>
        PlanFixture.Plan(PlanFixture.Request(EnvironmentProfile.DevFlex, command: command, step: fields, rollback: false)).Steps[1];
}
