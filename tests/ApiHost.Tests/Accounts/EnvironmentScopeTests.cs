using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Tests.Hooks;
using Cavra.Actors.ApiHost.Tests.Support;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;

namespace Cavra.Actors.ApiHost.Tests.Accounts;

/// <summary>Plants a marker in everything that belongs to dev, then reads every GET route as an account that is limited to staging.</summary>
[Collection(ApiCollection.Name)]
public sealed class EnvironmentScopeTests(ApiFixture fixture)
{
    private const string Marker = "planted";
    private const string Name = "thing";
    private const string HostKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPkU0MJMOgCg4N5TgpJguJ7ZQe9GMtAymc/2Se4eU/kc";

    private static readonly string[] RoutesWithMarker =
    [
        "approvals", "executions", "executions/{id}", "hosts", "hosts/{id}", "hosts/{id}/history", "investigations", "investigations/{id}/draft",
        "schedules", "schedules/{id}", "hooks", "hooks/{id}/deliveries", "break-glass", "credentials", "runbooks/{id}/statistics",
    ];

    [Fact]
    public async Task LimitedAccount_ReadsNothingOfOtherEnvironments_OnAnyRouteOrTool()
    {
        var tenant = fixture.NewTenant();
        await using var worker = await TestWorker.Connect(fixture.Host, $"w-{tenant.Name}", tenant.Name, hasSsh: true);
        var ids = await PlantAsync(tenant, worker);
        var limited = await tenant.Account("staging-only", "agent", ("environments", new[] { "staging" }));
        var allowed = await tenant.Account("dev-only", "agent", ("environments", new[] { "dev" }));

        (await FindMarkerAsync(limited, ids)).ShouldBeEmpty();
        (await CallToolsAsync(limited)).ShouldNotContain(Marker);

        // Control: the same requests find the marker for an account that can read dev.
        RoutesWithMarker.Except(["break-glass"]).Except(await FindMarkerAsync(allowed, ids)).ShouldBeEmpty();
        RoutesWithMarker.Except(await FindMarkerAsync(tenant.Operator, ids)).ShouldBeEmpty();
        (await CallToolsAsync(allowed)).ShouldContain(Marker);
        foreach (var path in new[] { "/api/v1/executions", "/api/v1/approvals", $"/api/v1/hosts/{Name}/history" })
            GetFields(await allowed.Get(path)).Except(GetFields(await limited.Get(path))).Except(["findings", "detail"]).ShouldBeEmpty(path);
    }

    [Fact]
    public async Task PreviewWithoutAPlan_DoesNotDescribeAnotherEnvironment()
    {
        var tenant = fixture.NewTenant();
        var runbook = await tenant.Runbook("rb-hosts", "  - {name: S, hosts: [role=web], command: [uptime]}\n");
        var limited = await tenant.Account("dev-only", "agent", ("environments", new[] { "dev" }));

        (await limited.Post("/api/v1/executions/preview", new { ticket_id = "INC-1", runbook_id = runbook, environment_profile = "prod-standard" }))
            .ShouldBeProblem(403, "account_scope");
    }

    private static IEnumerable<string> GetFields(ApiAnswer list) => list["items"][0].EnumerateObject().Select(field => field.Name);

    /// <summary>Creates dev resources that contain the marker and returns the IDs to substitute for <c>{id}</c> in routes.</summary>
    private static async Task<string[]> PlantAsync(Tenant tenant, TestWorker worker)
    {
        var (admin, user) = (tenant.Admin, tenant.Operator);
        await tenant.Approver.Get("/api/v1/executions");
        await ExpectAsync(admin.Send(HttpMethod.Put, $"/api/v1/credentials/{Marker}?scope=dev", KeptFileRun.Body("key-material"u8.ToArray())));
        await ExpectAsync(admin.Put(
            $"/api/v1/hosts/{Name}",
            new { address = $"{Marker}.invalid", user = "u", environment = "dev", key_credential = Marker, host_keys = new[] { HostKey } }));
        var opened = await ExpectAsync(
            user.Post("/api/v1/investigations", new { ticket_id = "INC-1", environment_profile = "dev-flex", reason = Marker }));
        var investigation = $"/api/v1/investigations/{opened["investigation_id"]}";
        await ExpectAsync(user.Post($"{investigation}/comments", new { text = Marker }));

        var typed = await ExpectAsync(
            user.Post($"{investigation}/commands", new { command = $"ls /{Marker}", hosts = new[] { Name }, reason = Marker }));
        await worker.TakeAssignment();
        var command = await worker.Next("session.command");
        await worker.Start(command);
        var result = TestWorker.Result(command);
        result["hosts"] = new JsonArray(new JsonObject { ["host"] = Name, ["state"] = "succeeded", ["outcome"] = "succeeded", ["exit_code"] = 0 });
        await worker.Send(result);
        await tenant.Viewer.Until(typed["session_id"].GetInt64(), "completed");

        var runbook = await tenant.Runbook(
            "rb-named", "  - {name: 'Use {{inputs.v}}', command: [touch, '/work/{{inputs.v}}'], critical: true}\n", "inputs: [{name: v}]\n");
        var request = new { ticket_id = "INC-2", runbook_id = runbook, environment_profile = "dev-flex", reason = Marker, inputs = new { v = Marker } };
        var waiting = (await ExpectAsync(user.Post("/api/v1/executions", request)))["session_id"].GetInt64();
        await worker.TakeAssignment();
        await tenant.Viewer.UntilEvent(waiting, "approval.notified");

        var harmless = await tenant.HarmlessRunbook();
        await ExpectAsync(
            user.Put($"/api/v1/schedules/{Name}", new { runbook_id = harmless, environment_profile = "dev-flex", every = "1d", reason = Marker }));
        var hook = await HookSource.Add(tenant, harmless, ticket: $"INC-{Marker}");
        await ExpectAsync(hook.Deliver(HookSource.Alerts("resolved", Marker)));
        var glass = await ExpectAsync(admin.Post("/api/v1/break-glass", new { ticket_id = "INC-3", reason = Marker, hours = 1 }));
        return
        [
            $"{typed["session_id"]}", $"{waiting}", $"{opened["investigation_id"]}", Name, runbook, "alertmanager", worker.Id,
            $"{glass["break_glass_id"]}",
        ];
    }

    private static async Task<ApiAnswer> ExpectAsync(Task<ApiAnswer> request)
    {
        var answer = await request;
        answer.Status.ShouldBeInRange(200, 299, answer.Text);
        return answer;
    }

    /// <summary>
    /// Returns the routes whose response contains the marker. Any ZIP response counts as a match, because every evidence bundle here
    /// belongs to dev.
    /// </summary>
    private async Task<HashSet<string>> FindMarkerAsync(ApiClient client, string[] ids)
    {
        var routes =
            from endpoint in fixture.Host.Api.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
            where EndpointAuthorizationSummary.FromEndpoint(endpoint) is { IsAnonymous: false, IsWorker: false }
            where endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()!.HttpMethods.Contains("GET")
            select "/" + endpoint.RoutePattern.RawText!.Trim('/');
        var found = new HashSet<string>();
        // The event stream never ends; it carries only types and ids.
        foreach (var route in routes.Where(route => route != "/api/v1/events"))
        {
            foreach (var path in ids.Select(id => route.Replace("{id}", id, StringComparison.Ordinal)).Distinct())
            {
                var answer = await client.Get(path.Replace("{step}", "1", StringComparison.Ordinal));
                answer.Status.ShouldBeLessThan(500, path);
                if (answer.Type == "application/zip" || answer.Text.Contains(Marker, StringComparison.Ordinal))
                    found.Add(route.Replace("/api/v1/", "", StringComparison.Ordinal));
            }
        }

        return found;
    }

    private async Task<string> CallToolsAsync(ApiClient client)
    {
        await using var agent = await McpClient.CreateAsync(new HttpClientTransport(new()
        {
            Endpoint = new Uri(fixture.Host.Address, "/mcp"),
            AdditionalHeaders = new Dictionary<string, string> { ["Authorization"] = $"Bearer {client.Token}" },
            TransportMode = HttpTransportMode.StreamableHttp,
        }));
        var answers = new StringBuilder();
        foreach (var tool in new[] { "list_runs", "list_hosts", "find_runbooks" })
            answers.AppendJoin('\n', (await agent.CallToolAsync(tool)).Content.OfType<TextContentBlock>().Select(b => b.Text));
        return answers.ToString();
    }
}
