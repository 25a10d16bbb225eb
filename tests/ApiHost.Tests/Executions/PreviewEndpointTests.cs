using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Executions;

[Collection(ApiCollection.Name)]
public sealed class PreviewEndpointTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/executions";

    [Fact]
    public async Task Preview_StartableRunbook_ReturnsPlanWithoutCreatingSession()
    {
        var tenant = fixture.CreateTenant();
        await tenant.Approver.GetAsync(BasePath);
        await tenant.SaveGatedRunbookAsync();
        var response = await tenant.Operator.PostAsync(
            BasePath + "/preview",
            new
            {
                ticket_id = "INC-1",
                runbook_id = "rb-gated",
                environment_profile = "dev-flex",
            }
        );
        response.Status.ShouldBe(200, response.Text);
        response["startable"].GetBoolean().ShouldBeTrue();
        response["problems"].GetArrayLength().ShouldBe(0);
        var step = response["steps"][0];
        foreach (
            var field in new[]
            {
                "step_number",
                "name",
                "phase",
                "command",
                "verdict",
                "rules",
                "reason",
                "gate",
                "sandbox_profile",
                "controls",
                "credentials",
                "writable",
                "network",
                "targets",
                "rollback",
                "irreversible",
                "digest",
            }
        )
            step.TryGetProperty(field, out _).ShouldBeTrue(field);
        step.GetProperty("gate").GetProperty("eligible").EnumerateArray().Select(e => e.GetString()).ShouldContain("anna");
        (await tenant.Operator.GetAsync(BasePath))["items"].GetArrayLength().ShouldBe(0);
    }

    [Fact]
    public async Task Preview_UnstartableRunbook_ReturnsProblemsAndPlan()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-change", "  - name: A\n    command: [touch, x]\n");
        var response = await tenant.Operator.PostAsync(
            BasePath + "/preview",
            new
            {
                ticket_id = "INC-1",
                runbook_id = "rb-change",
                environment_profile = "prod-standard",
            }
        );
        response.Status.ShouldBe(200, response.Text);
        response["startable"].GetBoolean().ShouldBeFalse();
        response["problems"].EnumerateArray().Select(p => p.GetProperty("code").GetString()).ShouldContain("rollback_required");
        response["steps"].GetArrayLength().ShouldBe(1);
    }

    [Fact]
    public async Task Preview_UnknownRunbook_Returns404() =>
        (
            await fixture
                .CreateTenant()
                .Operator.PostAsync(
                    BasePath + "/preview",
                    new
                    {
                        ticket_id = "INC-1",
                        runbook_id = "rb-none",
                        environment_profile = "dev-flex",
                    }
                )
        ).ShouldBeProblem(404, "runbook_not_found");
}
