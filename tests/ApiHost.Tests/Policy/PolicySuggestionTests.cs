using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Policy;

/// <summary>Tests the way from a denied page, block or command to the policy that allows it.</summary>
[Collection(ApiCollection.Name)]
public sealed class PolicySuggestionTests(ApiFixture fixture)
{
    private const string SuggestPath = "/api/v1/policy/suggest";
    private const string Page = "# Cache\n\n```bash\n/opt/shop/clear-cache --zone <zone>\n```\n\n```bash\nuptime\n```\n\n```bash\nceph osd out <osd>\n```\n";

    [Fact]
    public async Task Suggest_PageWithoutFrontMatter_CoversItsBlocksAndNamesTheUnfilledOne()
    {
        var suggestion = await fixture.CreateTenant().Admin.PostAsync(
            SuggestPath, new { draft = Page, environment = "prod", inputs = new { zone = "eu" } });

        suggestion.Status.ShouldBe(200, suggestion.Text);
        suggestion["addition"].GetString()
            .ShouldBe("allow:\n  - {programs: [\"/opt/shop/clear-cache\"], arguments: [[\"--zone\", eu]], profiles: [prod-standard]}\n");
        suggestion["problems"].EnumerateArray().ShouldContain(p => p.GetString()!.StartsWith("Block 3: command: <osd>", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Suggest_DeniedBlock_AllowsItOnceAccepted()
    {
        var tenant = fixture.CreateTenant();
        var opened = await tenant.Operator.PostAsync("/api/v1/investigations", new { ticket_id = "INC-1", environment_profile = "staging-standard", page = Page });
        var id = opened["investigation_id"].GetInt64();
        var block = (await tenant.Operator.GetAsync($"/api/v1/investigations/{id}/notebook"))["cells"].EnumerateArray()
            .First(cell => cell.TryGetProperty("block", out var b) && b.ValueKind == JsonValueKind.Object).GetProperty("block").GetProperty("id").GetString();
        const string command = "/opt/shop/clear-cache --zone eu";
        var denied = (await tenant.Operator.PostAsync($"/api/v1/investigations/{id}/commands", new { command, block })).ShouldBeProblem(422, "policy_denied");
        denied["next_step"].GetString()!.ShouldContain(SuggestPath);
        denied["cause"].GetProperty("kind").GetString().ShouldBe("unlisted_program");

        var suggestion = await tenant.Admin.PostAsync(SuggestPath, new { investigation_id = id, command, block });
        var proposal = await tenant.Admin.PostAsync("/api/v1/policy/proposals", new { data = suggestion["data"].GetString(), reason = "cache" });
        await tenant.CreateClient("adam", "admin").PostAsync($"/api/v1/policy/proposals/{proposal["proposal_id"]}/accept", new { });

        (await PreviewAsync(command)).ShouldNotContain("policy_denied");
        (await PreviewAsync("/opt/shop/clear-cache --all")).ShouldContain("policy_denied");
        (await fixture.CreateTenant().Admin.PostAsync(SuggestPath, new { investigation_id = id, command })).ShouldBeProblem(404, "not_found");

        async Task<string> PreviewAsync(string text) =>
            (await tenant.Operator.PostAsync($"/api/v1/investigations/{id}/commands/preview", new { command = text, block }))["problems"].GetRawText();
    }

    [Theory]
    [InlineData("command", "tool --token ghp_abcdefghijklmnopqrstuvwxyz0123456789", "secret_in_command")]
    [InlineData("draft", "steps:\n  - name: [\n\n    zfs list\n", "validation_failed")]
    [InlineData("command", "", "validation_failed")]
    public async Task Suggest_SecretOrInvalidSubject_IsRefused(string field, string text, string code)
    {
        var body = new Dictionary<string, string> { [field] = text, ["environment_profile"] = "prod-standard" };

        (await fixture.CreateTenant().Admin.PostAsync(SuggestPath, body)).Code.ShouldBe(code);
    }

    [Fact]
    public async Task Command_WithoutRollback_NamesTheRequestFields()
    {
        var tenant = fixture.CreateTenant();
        var opened = await tenant.Operator.PostAsync("/api/v1/investigations", new { ticket_id = "INC-1", environment_profile = "prod-standard" });

        var refused = await tenant.Operator.PostAsync($"/api/v1/investigations/{opened["investigation_id"]}/commands", new { command = "systemctl restart web" });

        refused.ShouldBeProblem(422, "rollback_required")["detail"].GetString()!.ShouldContain("'no_rollback'");
        refused.Text.ShouldNotContain("irreversible");
    }
}
