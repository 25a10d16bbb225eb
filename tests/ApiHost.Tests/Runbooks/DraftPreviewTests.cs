using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Runbooks;

/// <summary>Tests previewing the plan of a runbook that has not been saved.</summary>
[Collection(ApiCollection.Name)]
public sealed class DraftPreviewTests(ApiFixture fixture)
{
    private const string Path = "/api/v1/executions/preview";

    private const string Draft = """
        runbook_id: rb-draft
        title: Draft
        inputs: [{name: path, required: true, pattern: "/[a-z]+"}]
        steps:
          - {name: Look, command: [/bin/echo, "{{inputs.path}}"], confidence_score: 0.99}
          - {name: Act, command: [/bin/true], critical: true}
        """;

    [Fact]
    public async Task Draft_IsPlannedWithTheNamesOfItsInputs_AndNothingIsStored()
    {
        var tenant = fixture.NewTenant();
        await tenant.Approver.Get("/api/v1/executions");

        var plan = await Ask(tenant, Draft);

        plan.Status.ShouldBe(200, plan.Text);
        plan["steps"][0].GetProperty("command").GetRawText().ShouldBe("""["/bin/echo","<path>"]""");
        plan["steps"][1].GetProperty("gate").GetProperty("automatic").GetBoolean().ShouldBeFalse();
        (await tenant.Viewer.Get("/api/v1/runbooks/rb-draft")).ShouldBeProblem(404, "runbook_not_found");
    }

    [Fact]
    public async Task DraftThatIsNoRunbook_IsRefusedWithItsProblem() =>
        (await Ask(fixture.NewTenant(), "runbook_id: rb-draft\ntitle: Draft\n"))
            .ShouldBeProblem(400, "validation_failed")
            .Text.ShouldContain("steps");

    [Fact]
    public async Task Start_TakesNoDraft()
    {
        var tenant = fixture.NewTenant();

        var answer = await tenant.Operator.Post("/api/v1/executions", new { ticket_id = "INC-1", environment_profile = "dev-flex", draft = Draft });

        answer.ShouldName("draft");
    }

    private static Task<ApiAnswer> Ask(Tenant tenant, string draft) =>
        tenant.Operator.Post(Path, new { ticket_id = "INC-1", environment_profile = "dev-flex", draft });
}
