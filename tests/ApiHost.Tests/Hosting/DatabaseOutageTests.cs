using Cavra.Actors.ApiHost.Hosting.Health;
using Cavra.Actors.ApiHost.Tests.Support;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Hosting;

[Trait("Tier", "Slow")]
public sealed class DatabaseOutageTests
{
    [Fact]
    public async Task F01_Api_DatabaseOutage_Returns503AndSessionsResumeAfterwards()
    {
        using var databaseProxy = new DatabaseOutageProxy();
        await using var host = await TestApiServer.StartAsync(mapConnectionString: databaseProxy.StartProxying);
        var tenant = new TestTenant(host, "demo");
        await tenant.SaveHarmlessRunbookAsync(2);
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-harmless", "INC-1");
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        databaseProxy.Close();
        foreach (
            var response in new[]
            {
                await tenant.Viewer.GetAsync("/api/v1/executions"),
                await tenant.Viewer.GetAsync($"/api/v1/executions/{id}/events"),
                await tenant.Operator.PostAsync(
                    "/api/v1/executions",
                    new
                    {
                        ticket_id = "INC-2",
                        runbook_id = "rb-harmless",
                        environment_profile = "dev-flex",
                    }
                ),
            }
        )
        {
            response.ShouldBeProblem(503, "unavailable");
            int.Parse(response.Headers["Retry-After"]).ShouldBeGreaterThan(0);
        }

        var ready = await tenant.Viewer.GetAsync("/readyz");
        ready.Status.ShouldBe(503, ready.Text);
        ready.Code.ShouldBe("unavailable");
        (await tenant.Viewer.GetAsync("/healthz")).Status.ShouldBe(200);
        var gauges = host.Api.Services.GetRequiredService<DatabaseGaugeCollector>();
        await gauges.RunOnceAndLogFailureAsync(CancellationToken.None);
        (await tenant.Viewer.GetAsync("/metrics")).Text.ShouldContain("\ndatabase_reachable 0\n");
        // A result reported during the outage is retained and stored when the database returns.
        await worker.SendStepResultAsync(command);
        databaseProxy.Open();
        await gauges.RunOnceAndLogFailureAsync(CancellationToken.None);
        (await tenant.Viewer.GetAsync("/metrics")).Text.ShouldContain("\ndatabase_reachable 1\n");
        await worker.SendStepResultAsync(await worker.ReceiveFrameAsync("session.command"));
        (await tenant.Viewer.WaitForStateAsync(id, "completed")).GetProperty("steps").GetArrayLength().ShouldBe(2);
        (
            await tenant.Operator.PostAsync(
                "/api/v1/executions",
                new
                {
                    ticket_id = "INC-3",
                    runbook_id = "rb-harmless",
                    environment_profile = "dev-flex",
                }
            )
        ).Status.ShouldBe(201);
    }
}
