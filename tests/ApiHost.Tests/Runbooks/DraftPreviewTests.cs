using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Runbooks;

/// <summary>Tests previewing the plan of a runbook that has not been saved.</summary>
[Collection(ApiCollection.Name)]
public sealed class DraftPreviewTests(ApiFixture fixture)
{
    private const string PreviewPath = "/api/v1/executions/preview";

    private const string Draft = """
        runbook_id: rb-draft
        title: Draft
        inputs: [{name: path, required: true, pattern: "/[a-z]+"}]
        steps:
          - {name: Look, command: [/bin/echo, "{{inputs.path}}"], confidence_score: 0.99}
          - {name: Act, command: [/bin/true], critical: true}
        """;

    [Fact]
    public async Task Preview_Draft_UsesInputPlaceholdersWithoutSavingRunbook()
    {
        var tenant = fixture.CreateTenant();
        await tenant.Approver.GetAsync("/api/v1/executions");

        var plan = await PreviewDraftAsync(tenant, Draft);

        plan.Status.ShouldBe(200, plan.Text);
        plan["steps"][0].GetProperty("command").GetRawText().ShouldBe("""["/bin/echo","/<path>"]""");
        plan["steps"][1].GetProperty("gate").GetProperty("automatic").GetBoolean().ShouldBeFalse();
        (await tenant.Viewer.GetAsync("/api/v1/runbooks/rb-draft")).ShouldBeProblem(404, "runbook_not_found");
    }

    [Fact]
    public async Task Preview_InvalidDraft_Returns400() =>
        (await PreviewDraftAsync(fixture.CreateTenant(), "runbook_id: rb-draft\ntitle: Draft\n"))
            .ShouldBeProblem(400, "validation_failed")
            .Text.ShouldContain("steps");

    [Fact]
    public async Task StartSession_WithDraft_IsRejected()
    {
        var tenant = fixture.CreateTenant();

        var response = await tenant.Operator.PostAsync("/api/v1/executions", new { ticket_id = "INC-1", environment_profile = "dev-flex", draft = Draft });

        response.ShouldHaveFieldError("draft");
    }

    private static Task<TestApiResponse> PreviewDraftAsync(TestTenant tenant, string draft) =>
        tenant.Operator.PostAsync(PreviewPath, new { ticket_id = "INC-1", environment_profile = "dev-flex", draft });
}
