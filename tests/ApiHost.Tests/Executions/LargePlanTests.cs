using System.IO.Compression;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Tests.Executions;

/// <summary>Tests the paths that only a large plan takes: compressed assignments, streamed responses and large MCP results.</summary>
[Collection(ApiCollection.Name)]
public sealed class LargePlanTests(ApiFixture fixture)
{
    private const int HostCount = 100;
    private const int StepsPerHost = 8;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Tier", "Slow")]
    public async Task Assignment_LargePlan_IsCompressedOnlyForWorkerWithCapability(bool hasCapability)
    {
        var tenant = await CreateTenantWithRollingUpdateAsync();
        await using var worker = await TestWorker.ConnectAsync(
            tenant.Host, $"w-{tenant.Name}", tenant.Name, hasSsh: true, capabilities: hasCapability ? [SessionPlan.CompressedPlanCapability] : []);
        await tenant.StartSessionAsync("rb-large");

        var assignment = await worker.ReceiveFrameAsync("session.assign");

        assignment.ContainsKey("compressed_steps").ShouldBe(hasCapability);
        var steps = assignment["runbook_steps"]!.AsArray();
        if (hasCapability)
        {
            steps.ShouldBeEmpty();
            var compressed = Convert.FromBase64String((string)assignment["compressed_steps"]!);
            await using var json = new BrotliStream(new MemoryStream(compressed), CompressionMode.Decompress);
            steps = (await JsonNode.ParseAsync(json))!.AsArray();
            compressed.Length.ShouldBeLessThan(steps.ToJsonString().Length / 10);
        }

        var stored = await tenant.Host.QueryScalarAsync($"SELECT (plan->'steps')::text FROM session_plans WHERE tenant_id = '{tenant.Name}'");
        steps.Count.ShouldBe(HostCount * StepsPerHost);
        JsonNode.DeepEquals(steps, JsonNode.Parse(stored)).ShouldBeTrue();
    }

    [Fact]
    public async Task FullForms_LargePlan_ContainEveryStep()
    {
        var tenant = await CreateTenantWithRollingUpdateAsync();
        var id = await tenant.StartSessionAsync("rb-large");

        using var response = await tenant.Viewer.Http.GetAsync(new Uri($"/api/v1/executions/{id}", UriKind.Relative));
        var tool = await tenant.Viewer.PostAsync(
            "/mcp",
            new { jsonrpc = "2.0", id = 1, method = "tools/call", @params = new { name = "get_run", arguments = new { run = id } } },
            ("Accept", "application/json, text/event-stream"));

        (response.Headers.TransferEncodingChunked, response.Content.Headers.ContentType!.MediaType).ShouldBe((true, "application/json"));
        JsonNode.Parse(await response.Content.ReadAsStringAsync())!["steps"]!.AsArray().Count.ShouldBe(HostCount * StepsPerHost);
        var result = JsonNode.Parse(tool.Text[tool.Text.IndexOf('{', StringComparison.Ordinal)..])!["result"]!;
        JsonNode.DeepEquals(JsonNode.Parse((string)result["content"]![0]!["text"]!), result["structuredContent"]).ShouldBeTrue();
        var steps = result["structuredContent"]!["steps"]!.AsArray();
        steps.Count.ShouldBe(HostCount * StepsPerHost);
        steps[^1]!.AsObject().Select(field => field.Key).ShouldBe(["step_number", "name", "state", "hosts", "effect", "connector"]);
        ((string)steps[^1]!["name"]!).ShouldBe("Prüfen \"8\" password=*** (web-100)");
    }

    private async Task<TestTenant> CreateTenantWithRollingUpdateAsync()
    {
        var tenant = fixture.CreateTenant();
        await SendFileAsync(HttpMethod.Put, "/api/v1/credentials/cred-a?scope=dev", "never used");
        await SendFileAsync(HttpMethod.Post, "/api/v1/hosts/import?source=test", JsonSerializer.Serialize(Enumerable.Range(1, HostCount).Select(n => new
        {
            name = $"web-{n:000}",
            address = $"127.0.1.{n}",
            user = "deploy",
            key_credential = "cred-a",
            environment = "dev",
            host_keys = new[] { "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPkU0MJMOgCg4N5TgpJguJ7ZQe9GMtAymc/2Se4eU/kc" },
        })));
        var steps = Enumerable.Range(1, StepsPerHost)
            .Select(n => $"      - {{name: 'Prüfen \"{n}\" password=hunter2', command: [df, /srv/{new string('a', 800)}]}} # gitleaks:allow\n");
        await tenant.SaveRunbookAsync("rb-large", "  - name: Update\n    hosts: all\n    rollout: {at_once: 1}\n    steps:\n" + string.Concat(steps));
        return tenant;

        async Task SendFileAsync(HttpMethod method, string path, string content)
        {
            using var request = new HttpRequestMessage(method, new Uri(path, UriKind.Relative))
            {
                Content = new StringContent(content) { Headers = { ContentType = new("application/octet-stream") } },
            };
            using var response = await tenant.Admin.Http.SendAsync(request);
            response.IsSuccessStatusCode.ShouldBeTrue(await response.Content.ReadAsStringAsync());
        }
    }
}
