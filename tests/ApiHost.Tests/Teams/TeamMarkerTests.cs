using System.IO.Compression;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Endpoints.Teams;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Tests.Approvals;
using Cavra.Actors.ApiHost.Tests.Identity;
using Cavra.Actors.ApiHost.Tests.Support;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ModelContextProtocol.Client;

namespace Cavra.Actors.ApiHost.Tests.Teams;

/// <summary>Calls every route, the event socket and every MCP tool as another team. The owning team must find the markers.</summary>
[Collection(ApiCollection.Name)]
public sealed class TeamMarkerTests(ApiFixture fixture)
{
    // These would change the server that other tests share, so they are called without the admin role only.
    private static readonly string[] ServerWideRoutes = ["/admin/", "/feature-flags/", "/demo/"];

    private static readonly Dictionary<string, string> Queries = new()
    {
        ["/api/v1/evidence"] = "?since=2020-01-01T00:00:00Z",
        ["/api/v1/evidence/archive"] = "?since=2020-01-01T00:00:00Z",
        ["/api/v1/evidence/controls"] = "?since=2020-01-01T00:00:00Z",
        ["/api/v1/host-results"] = "?host=pay-1&host=lb-1",
        ["/api/v1/host-selection"] = "?selector=all&environment=prod",
        ["/api/v1/investigations"] = "?implicit=true",
        ["/api/v1/tickets/runs"] = "?ticket_id=" + MarkedTeam.Ticket,
        ["/api/v1/tickets/timeline"] = "?ticket_id=" + MarkedTeam.Ticket,
        ["/api/v1/tickets/evidence"] = "?ticket_id=" + MarkedTeam.Ticket,
        ["/api/v1/approvals"] = "?state=all",
        ["/api/v1/access-explanation"] = "?target=pay-1&runbook=rb-pay-edit",
    };

    private static readonly Dictionary<string, object> Bodies = new()
    {
        ["/api/v1/executions"] = new { runbook_id = "rb-pay-edit" },
        ["/api/v1/executions/preview"] = new { draft = "title: A\nenvironments: [prod]\nsteps:\n  - {name: A, use: rb-pay-edit}\n" },
        ["/api/v1/executions/undo"] = new { ticket_id = MarkedTeam.Ticket },
        ["/api/v1/executions/undo/preview"] = new { ticket_id = MarkedTeam.Ticket },
        ["/api/v1/commands"] = new { command = "uptime", hosts = new[] { "pay-1" } },
        ["/api/v1/commands/preview"] = new { command = "uptime", hosts = new[] { "all" } },
        ["/api/v1/investigations"] = new { ticket_id = MarkedTeam.Ticket },
        ["/api/v1/runbooks/validate"] = new { runbook_id = "rb-a", title = "A", steps = new[] { new { name = "A", use = "rb-pay-edit" } } },
        ["/api/v1/schedules/preview"] = new { name = "pay", runbook_id = "rb-pay-edit", cron = "0 3 * * *" },
        ["/api/v1/policy/trials"] = new { data = "preset: strict\nrules: [{id: a, effect: deny, reason: r, programs: [echo]}]" },
    };

    [Fact]
    public async Task EveryRoute_AsAnotherTeam_NeverShowsTheMarker()
    {
        var routes = ListRoutes();
        routes.Where(route => !route.IsGuarded && !TeamRouteRules.HasRule(route.Path)).ShouldBeEmpty("every route needs an access rule");
        var teams = await TwoTeams.CreateAsync(fixture);
        await using var marked = await MarkedTeam.CreateAsync(teams);
        var reads = routes.FindAll(route => route.Method == "GET");

        var shown = await FindMarkerAsync(teams.Lead, reads, marked, MarkedTeam.RunMarker);

        string[] expected =
        [
            "executions", "executions/{id}/events", "executions/{id}/steps/{step}/output", "executions/{id}/files/{sha256}", "approvals",
            "executions/{id}/evidence", "evidence/archive", "investigations/{id}/draft", "investigations/{id}/runs",
            "investigations/{id}/timeline", "hosts/{id}/history", "account-requests", "schedules", "hooks",
            "tickets/runs", "tickets/timeline", "tickets/evidence",
        ];
        expected.Select(path => "GET /api/v1/" + path).Except(shown).ShouldBeEmpty();
        // The second round of reads comes after the outsider has joined the investigation.
        (await FindMarkerAsync(teams.Outsider, [.. routes, .. reads], marked, MarkedTeam.RunMarker, MarkedTeam.DefinitionMarker)).ShouldBeEmpty();
        routes.RemoveAll(route => ServerWideRoutes.Any(part => route.Path.Contains(part, StringComparison.Ordinal)));
        (await FindMarkerAsync(teams.OutsideAdmin, [.. routes, .. reads], marked, MarkedTeam.RunMarker)).ShouldBeEmpty();
    }

    [Fact]
    public async Task PrivilegedRead_IsHiddenFromColleagues_AlsoAfterTheSettingIsRemoved()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant());
        var marked = new MarkedTeam(site.Teams, site.Worker);
        marked.Ids["grants"] = [await site.GrantAsync()];
        var run = await site.StartAsync();
        await site.CompleteAsync(run);
        marked.Runs.Add(run);
        marked.Ids["executions"] = [$"{run}"];
        marked.Ids["investigations"] = await TwoTeams.ListAsync(site.Teams.Member, "investigations?implicit=true", "investigation_id");
        var tenant = site.Teams.Tenant;
        await tenant.AcceptPolicyAsync("preset: team");
        var colleague = tenant.CreateClient("carl", "viewer", "operator", "admin");

        var reads = ListRoutes().FindAll(route => route.Method == "GET");
        (await FindMarkerAsync(colleague, reads, marked, MarkedTeam.RunMarker)).ShouldBeEmpty();
        (await FindMarkerInToolsAsync(colleague, marked, onlyReads: true)).ShouldBeEmpty();
        using var socket = await EventSocketClient.ConnectAsync(fixture.Host, run, colleague.Token);
        (await socket.ReadNextEventAsync()).ShouldBeNull();
        foreach (var reader in new[] { site.Teams.Member, site.Teams.Outsider, tenant.CreateClient("aud", "auditor") })
            (await reader.GetAsync($"/api/v1/executions/{run}/events")).Text.ShouldContain(MarkedTeam.RunMarker);
    }

    [Fact]
    public async Task HiddenRun_LooksLikeOneThatDoesNotExist()
    {
        var teams = await TwoTeams.CreateAsync(fixture);
        var run = await TwoTeams.RunAsync(teams.Member, "uptime", "pay-1");

        foreach (var route in ListRoutes().Where(route => route.Path.StartsWith("/api/v1/executions/{id}", StringComparison.Ordinal)))
        {
            var hidden = JsonNode.Parse(await CallAsync(teams.OutsideAdmin, route, $"{run}", "0"))!.AsObject();
            var missing = JsonNode.Parse(await CallAsync(teams.OutsideAdmin, route, "987654321", "0"))!.AsObject();
            hidden.Remove("trace_id");
            missing.Remove("trace_id");
            hidden.ToJsonString().ShouldBe(missing.ToJsonString());
            hidden["code"]!.ToString().ShouldBe("not_found", route.Path);
        }

        using var own = await EventSocketClient.ConnectAsync(fixture.Host, run, teams.Member.Token);
        using var foreign = await EventSocketClient.ConnectAsync(fixture.Host, run, teams.OutsideAdmin.Token);
        (await own.ReadNextEventAsync()).ShouldNotBeNull();
        (await foreign.ReadNextEventAsync()).ShouldBeNull();
        foreign.CloseCode.ShouldBe(4404);
    }

    [Fact]
    public async Task ChangeStream_OmitsOtherTeamsRuns()
    {
        var teams = await TwoTeams.CreateAsync(fixture);
        using var timeout = new CancellationTokenSource(TestApiServer.WaitTimeout);
        using var stream = new StreamReader(await teams.Outsider.Http.GetStreamAsync("/api/v1/events", timeout.Token));
        await stream.ReadLineAsync(timeout.Token);

        var hidden = await TwoTeams.RunAsync(teams.Member, "uptime", "pay-1");
        var own = await TwoTeams.RunAsync(teams.Outsider, "uptime", "web-1");

        var received = "";
        while (!received.Contains($"\"{own}\"", StringComparison.Ordinal)) received += (await stream.ReadLineAsync(timeout.Token)).ShouldNotBeNull();
        received.ShouldNotContain($"\"{hidden}\"");
    }

    [Fact]
    public async Task EveryMcpTool_AsAnotherTeam_NeverShowsTheMarker()
    {
        var teams = await TwoTeams.CreateAsync(fixture);
        await using var marked = await MarkedTeam.CreateAsync(teams);

        (await FindMarkerInToolsAsync(teams.Outsider, marked, onlyReads: false)).ShouldBeEmpty();

        string[] expected = ["get_run", "list_runs", "read_output", "read_runbook", "list_databases"];
        expected.Except(await FindMarkerInToolsAsync(teams.Member, marked, onlyReads: true)).ShouldBeEmpty();
    }

    private async Task<HashSet<string>> FindMarkerInToolsAsync(TestApiClient client, MarkedTeam marked, bool onlyReads)
    {
        await using var agent = await McpClient.CreateAsync(new HttpClientTransport(new()
        {
            Endpoint = new Uri(fixture.Host.Address, "/mcp"),
            AdditionalHeaders = new Dictionary<string, string> { ["Authorization"] = "Bearer " + client.Token },
            TransportMode = HttpTransportMode.StreamableHttp,
        }));
        var values = new Dictionary<string, object?>
        {
            ["step"] = 1,
            ["runbook_id"] = "rb-pay-edit",
            ["ticket_id"] = MarkedTeam.Ticket,
            ["commands"] = new[] { new { command = "uptime", hosts = new[] { "pay-1" } } },
            ["database"] = "pay-db",
            ["sql"] = "SELECT 1",
            ["command"] = "uptime",
            ["hosts"] = new[] { "pay-1" },
            ["host"] = "pay-1",
            ["path"] = "/etc/motd",
            ["old_text"] = "a",
            ["new_text"] = "b",
            ["wait_seconds"] = 0,
            ["source"] = "title: A\nsteps: [{name: A, use: rb-pay-edit}]",
            ["reason"] = "a test",
            ["outcome"] = "a test",
        };
        var found = new HashSet<string>();
        foreach (var tool in (await agent.ListToolsAsync()).Where(tool => !onlyReads || tool.ProtocolTool.Annotations?.ReadOnlyHint == true))
        {
            var required = tool.JsonSchema.TryGetProperty("required", out var names) ? names.Deserialize<string[]>()! : [];
            if (tool.Name == "undo_changes") required = [.. required, "ticket_id"];
            if (tool.Name == "read_command") required = [.. required, "hosts"];
            if (tool.Name is "read_command" or "read_sql") required = [.. required, "wait_seconds"];
            foreach (var run in marked.Runs)
            {
                values["run"] = run;
                var text = JsonSerializer.Serialize(await agent.CallToolAsync(tool.Name, required.ToDictionary(name => name, name => values[name])));
                if (HasMarker(text, [MarkedTeam.RunMarker, MarkedTeam.DefinitionMarker])) found.Add(tool.Name);
            }
        }

        return found;
    }

    private static bool HasMarker(string text, string[] markers) => markers.Any(marker => text.Contains(marker, StringComparison.Ordinal));

    private static async Task<HashSet<string>> FindMarkerAsync(
        TestApiClient client, List<ApiRoute> routes, MarkedTeam marked, params string[] markers)
    {
        var found = new HashSet<string>();
        foreach (var route in routes)
        {
            var ids = route.Path.Split("/{id}") is [var collection, _] ? marked.Ids.GetValueOrDefault(collection.Split('/')[^1]) : null;
            foreach (var id in ids ?? ["none"])
            {
                if (HasMarker(await CallAsync(client, route, id, marked.ArtifactDigest), markers)) found.Add($"{route.Method} {route.Path}");
            }
        }

        return found;
    }

    private static async Task<string> CallAsync(TestApiClient client, ApiRoute route, string id, string digest)
    {
        var path = new StringBuilder(route.Path).Replace("{id}", id).Replace("{step}", "1").Replace("{sha256}", digest);
        var body = RouteAccessTests.ValidBodiesByRoute.GetValueOrDefault($"{route.Method} {route.Path}");
        if (route.Method == "GET") path.Append(Queries.GetValueOrDefault(route.Path));
        else if (Bodies.TryGetValue(route.Path, out var aimed)) body = JsonSerializer.Serialize(aimed);
        // Neither a scan nor a repository may contact another machine.
        if (route.Path is "/api/v1/sources/{id}") body = null;
        path.Replace(id + "/scan", "none/scan");
        using var request = new HttpRequestMessage(new(route.Method), path.ToString());
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        using var response = await client.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        ((int)response.StatusCode).ShouldNotBe(500, $"{route.Method} {path}");
        return route.Path == "/api/v1/events" ? "" : ReadText(await response.Content.ReadAsByteArrayAsync());
    }

    private static string ReadText(byte[] bytes)
    {
        if (!bytes.AsSpan().StartsWith("PK"u8)) return Encoding.UTF8.GetString(bytes);
        using var archive = new ZipArchive(new MemoryStream(bytes));
        return string.Concat(archive.Entries.Select(entry =>
        {
            using var source = entry.Open();
            using var content = new MemoryStream();
            source.CopyTo(content);
            return ReadText(content.ToArray());
        }));
    }

    // Reads come first and deletions last, so that the marked data exists for as many calls as possible.
    private List<ApiRoute> ListRoutes() =>
    [
        .. from endpoint in fixture.Host.Api.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
           where !EndpointAuthorizationSummary.FromEndpoint(endpoint)!.IsWorker
           from method in endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? ["GET"]
           orderby method == "DELETE", method
           select new ApiRoute(method, "/" + endpoint.RoutePattern.RawText!.Trim('/'), endpoint.Metadata.GetMetadata<TeamAccessGuard>() is not null),
    ];

    private sealed record ApiRoute(string Method, string Path, bool IsGuarded);
}
