using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Runbooks;

[Collection(ApiCollection.Name)]
public sealed class MarkdownPreviewTests(ApiFixture fixture)
{
    [Fact]
    public async Task SaveAndPreview_RunbookWithIgnoredCommands_Warn()
    {
        const string Page = "---\nrunbook: {id: rb-page}\n---\n# Page\n\n```sh\nls\n```\n\n## Rollback\n\n```sh\ndf\n```\n";
        const string Warning = "not part of the plan: line 13 (df).";
        var tenant = fixture.CreateTenant();

        var saved = await tenant.Admin.PutAsync("/api/v1/runbooks/rb-page", Page, "text/markdown");
        var preview = await tenant.Operator.PostAsync(
            "/api/v1/executions/preview", new { ticket_id = "INC-1", runbook_id = "rb-page", environment_profile = "dev-flex" });

        saved.Text.ShouldContain(Warning);
        preview["warnings"].GetRawText().ShouldContain(Warning);
        preview["step_count"].GetInt32().ShouldBe(1);
    }
}
