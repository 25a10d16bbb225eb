using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Operations;

namespace Cavra.Actors.ApiHost.Tests.Health;

[Collection(ApiCollection.Name)]
public sealed class DiagnosticTests(ApiFixture fixture)
{
    private const string Route = "/api/v1/diagnostics";
    private const string Cause = "bwrap: setting up uid map: Permission denied";

    [Fact]
    public async Task Run_WorkerCannotStartSandbox_WaitsAndSaysWhyEverywhere()
    {
        var tenant = fixture.CreateTenant();
        var name = "w-broken-" + tenant.Name;
        await using var broken = await TestWorker.ConnectWithLabelsAsync(
            tenant.Host, name, tenant.Name, new() { ["cannot_run.staging-standard"] = Cause });
        await tenant.SaveRunbookAsync("rb-read", "  - {name: Read, command: [uptime]}\n");

        var preview = await tenant.Operator.PostAsync(
            "/api/v1/executions/preview", new { ticket_id = "INC-1", runbook_id = "rb-read", environment_profile = "staging-standard" });
        var id = await tenant.StartSessionAsync("rb-read", profile: "staging-standard");

        preview["warnings"].GetRawText().ShouldContain(Cause);
        (await tenant.Viewer.GetAsync($"/api/v1/workers/{name}"))["sandbox_problem"].GetString()!.ShouldContain(Cause);
        (await tenant.Viewer.GetAsync($"/api/v1/executions/{id}/why")).Text.ShouldContain(Cause);
        (await tenant.Viewer.GetAsync(Route)).Text.ShouldContain(Cause);
        (await fixture.CreateTenant().Admin.GetAsync(Route)).Text.ShouldNotContain(name);

        // A worker of an earlier release declares neither profiles nor problems.
        await using var released = await tenant.ConnectWorkerAsync();
        (await released.ReceiveFrameAsync("session.assign"))["session_id"]!.GetValue<long>().ShouldBe(id);
    }

    [Fact]
    public async Task Diagnostics_Viewer_DoesNotSeeTheServer()
    {
        var checks = (await fixture.CreateTenant().Viewer.GetAsync(Route))["checks"].EnumerateArray().ToList();

        checks.Select(check => check.GetProperty("name").GetString()).Except(["workers", "worker"]).ShouldBe(["server"]);
    }

    [Fact]
    public void IsTransient_CallExpiredDuringFailover_IsRetryable()
    {
        TransientErrorDetector.IsTransient(new OperationCanceledException("Message expired before placement could complete")).ShouldBeTrue();
        TransientErrorDetector.IsTransient(new OperationCanceledException()).ShouldBeFalse();
    }
}
