using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Accounts;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Identity;

/// <summary>Tests access to every route in the route table (D01). A route without an entry here fails the tests.</summary>
[Collection(ApiCollection.Name)]
public sealed class RouteAccessTests(ApiFixture fixture)
{
    /// <summary>A valid request body for each route.</summary>
    internal static readonly Dictionary<string, string?> ValidBodiesByRoute = new()
    {
        ["POST /api/v1/executions"] = """{"ticket_id":"INC-D01","environment_profile":"dev-flex","runbook_id":"rb-none"}""",
        ["POST /api/v1/executions/preview"] = """{"ticket_id":"INC-D01","environment_profile":"dev-flex","runbook_id":"rb-none"}""",
        ["POST /api/v1/executions/{id}/approve"] = """{"step_number":1,"approved":true}""",
        ["POST /api/v1/executions/{id}/directive"] = """{"directive":"cancel","reason":"r"}""",
        ["POST /api/v1/executions/{id}/answer"] = """{"step_number":1}""",
        ["POST /api/v1/executions/{id}/pause"] = """{"reason":"r"}""",
        ["POST /api/v1/executions/{id}/cancel"] = """{"reason":"r"}""",
        ["POST /api/v1/executions/{id}/takeover"] = """{"reason":"r"}""",
        ["POST /api/v1/executions/{id}/undo"] = "{}",
        ["POST /api/v1/executions/undo"] = """{"ticket_id":"INC-D01"}""",
        ["POST /api/v1/executions/undo/preview"] = """{"ticket_id":"INC-D01"}""",
        ["POST /api/v1/executions/{id}/rollback"] = """{"reason":"r"}""",
        ["GET /api/v1/events"] = null,
        ["POST /api/v1/demo/history"] = "{}",
        ["DELETE /api/v1/demo/history"] = null,
        ["GET /api/v1/executions"] = null,
        ["GET /api/v1/cluster"] = null,
        ["GET /api/v1/executions/counts"] = null,
        ["GET /api/v1/executions/histogram"] = null,
        ["GET /api/v1/executions/{id}"] = null,
        ["GET /api/v1/executions/{id}/chain"] = null,
        ["GET /api/v1/executions/{id}/why"] = null,
        ["GET /api/v1/executions/{id}/events"] = null,
        ["GET /api/v1/executions/{id}/evidence"] = null,
        ["GET /api/v1/executions/{id}/documents"] = null,
        ["GET /api/v1/executions/{id}/files"] = null,
        ["GET /api/v1/executions/{id}/files/{sha256}"] = null,
        ["GET /api/v1/executions/{id}/comments"] = null,
        ["POST /api/v1/executions/{id}/comments"] = """{"text":"t"}""",
        ["DELETE /api/v1/executions/{id}/comments/{comment}"] = null,
        ["POST /api/v1/executions/{id}/commands"] = """{"command":"uptime"}""",
        ["POST /api/v1/executions/{id}/commands/preview"] = """{"command":"uptime"}""",
        ["POST /api/v1/commands"] = """{"command":"uptime"}""",
        ["POST /api/v1/commands/preview"] = """{"command":"uptime"}""",
        ["GET /api/v1/investigations"] = null,
        ["POST /api/v1/investigations"] = """{"ticket_id":"INC-D01","environment_profile":"dev-flex"}""",
        ["GET /api/v1/investigations/{id}"] = null,
        ["POST /api/v1/investigations/{id}/close"] = """{"outcome":"o"}""",
        ["GET /api/v1/investigations/{id}/evidence"] = null,
        ["GET /api/v1/investigations/{id}/draft"] = null,
        ["GET /api/v1/investigations/{id}/findings"] = null,
        ["GET /api/v1/investigations/{id}/runs"] = null,
        ["GET /api/v1/investigations/{id}/timeline"] = null,
        ["GET /api/v1/tickets/evidence"] = null,
        ["GET /api/v1/tickets/runs"] = null,
        ["GET /api/v1/tickets/timeline"] = null,
        ["GET /api/v1/investigations/{id}/notebook"] = null,
        ["POST /api/v1/investigations/{id}/notebook"] = """{"reset_shell":true}""",
        ["GET /api/v1/investigations/{id}/comments"] = null,
        ["POST /api/v1/investigations/{id}/comments"] = """{"text":"t"}""",
        ["DELETE /api/v1/investigations/{id}/comments/{comment}"] = null,
        ["POST /api/v1/investigations/{id}/commands"] = """{"command":"uptime"}""",
        ["POST /api/v1/investigations/{id}/commands/preview"] = """{"command":"uptime"}""",
        ["GET /api/v1/keys"] = null,
        ["POST /api/v1/admin/rekey"] = "{}",
        ["GET /api/v1/executions/{id}/steps"] = null,
        ["GET /api/v1/executions/{id}/hosts"] = null,
        ["GET /api/v1/executions/{id}/steps/{step}/hosts"] = null,
        ["GET /api/v1/executions/{id}/steps/{step}/output"] = null,
        ["GET /api/v1/approvals"] = null,
        ["GET /api/v1/diagnostics"] = null,
        ["GET /api/v1/workers"] = null,
        ["GET /api/v1/workers/{id}"] = null,
        ["POST /api/v1/workers/{id}/drain"] = """{"reason":"r"}""",
        ["POST /api/v1/workers/{id}/drain/keep"] = """{"reason":"r"}""",
        ["POST /api/v1/workers/{id}/undrain"] = """{"reason":"r"}""",
        ["POST /api/v1/workers/{id}/unregister"] = """{"reason":"r"}""",
        ["GET /api/v1/runbooks"] = null,
        ["GET /api/v1/runbooks/{id}"] = null,
        ["GET /api/v1/runbooks/{id}/statistics"] = null,
        ["GET /api/v1/worker-history"] = null,
        ["PUT /api/v1/runbooks/{id}"] = """{"runbook_id":"rb-x"}""",
        ["DELETE /api/v1/runbooks/{id}"] = null,
        ["GET /api/v1/runbooks/{id}/removal"] = null,
        ["POST /api/v1/runbooks/{id}/retire"] = """{"reason":"r"}""",
        ["POST /api/v1/runbooks/{id}/restore"] = "{}",
        ["POST /api/v1/runbooks/validate"] = """{"runbook_id":"rb-x"}""",
        ["POST /api/v1/input-files"] = null,
        ["PUT /api/v1/uploads/{id}"] = null,
        ["DELETE /api/v1/uploads/{id}"] = null,
        ["GET /api/v1/executions/{id}/download"] = null,
        ["GET /api/v1/executions/{id}/download/content"] = null,
        ["DELETE /api/v1/executions/{id}/download"] = null,
        ["PUT /api/v1/folder-archives/{id}"] = """{"parts":[]}""",
        ["GET /api/v1/credentials"] = null,
        ["GET /api/v1/credentials/leases"] = null,
        ["PUT /api/v1/credentials/{id}"] = null,
        ["DELETE /api/v1/credentials/{id}"] = null,
        ["GET /api/v1/credentials/{id}/removal"] = null,
        ["GET /api/v1/people/names"] = null,
        ["GET /api/v1/people"] = null,
        ["GET /api/v1/executions/{id}/people"] = null,
        ["GET /api/v1/account-requests"] = null,
        ["GET /api/v1/kube-clusters"] = null,
        ["GET /api/v1/kube-clusters/{id}"] = null,
        ["PUT /api/v1/kube-clusters/{id}"] = """{"environment":"dev","worker_account":true}""",
        ["DELETE /api/v1/kube-clusters/{id}"] = null,
        ["GET /api/v1/kube-clusters/{id}/removal"] = null,
        ["POST /api/v1/kube-clusters/{id}/check"] = "{}",
        ["GET /api/v1/databases"] = null,
        ["GET /api/v1/databases/{id}"] = null,
        ["GET /api/v1/databases/{id}/grants"] = null,
        ["PUT /api/v1/databases/{id}"] = """{"environment":"dev","url":"postgresql://db.example/shop","read_credential":"db-shop-read"}""",
        ["DELETE /api/v1/databases/{id}"] = null,
        ["GET /api/v1/databases/{id}/removal"] = null,
        ["POST /api/v1/databases/{id}/check"] = "{}",
        ["GET /api/v1/clouds"] = null,
        ["GET /api/v1/clouds/{id}"] = null,
        ["PUT /api/v1/clouds/{id}"] = """{"environment":"dev","provider":"aws","write_credential":"cloud-shop-write"}""",
        ["DELETE /api/v1/clouds/{id}"] = null,
        ["GET /api/v1/clouds/{id}/removal"] = null,
        ["POST /api/v1/clouds/{id}/check"] = "{}",
        ["GET /api/v1/executions/{id}/steps/{step}/matches"] = null,
        ["GET /api/v1/executions/{id}/steps/{step}/result"] = null,
        ["GET /api/v1/hosts"] = null,
        ["GET /api/v1/host-selection"] = null,
        ["GET /api/v1/host-ca"] = null,
        ["POST /api/v1/host-ca"] = "{}",
        ["POST /api/v1/host-ca/rotate"] = "{}",
        ["POST /api/v1/host-ca/retire"] = "{}",
        ["GET /api/v1/hosts/{id}"] = null,
        ["GET /api/v1/hosts/{id}/access"] = null,
        ["GET /api/v1/hosts/{id}/history"] = null,
        ["PUT /api/v1/hosts/{id}"] = """{"address":"192.0.2.1","user":"u","environment":"dev"}""",
        ["DELETE /api/v1/hosts/{id}"] = null,
        ["GET /api/v1/hosts/{id}/removal"] = null,
        ["POST /api/v1/hosts/import"] = null,
        ["POST /api/v1/hosts/{id}/scan"] = null,
        ["POST /api/v1/hosts/{id}/test"] = "{}",
        ["GET /api/v1/host-results"] = null,
        ["GET /api/v1/credentials/{id}/usage"] = null,
        ["GET /api/v1/notification-channels"] = null,
        ["GET /api/v1/slack-link"] = null,
        ["POST /api/v1/slack-link"] = "{}",
        ["DELETE /api/v1/slack-link"] = null,
        ["GET /api/v1/notification-channels/{id}"] = null,
        ["PUT /api/v1/notification-channels/{id}"] = """{"type":"slack"}""",
        ["DELETE /api/v1/notification-channels/{id}"] = null,
        ["GET /api/v1/notification-channels/{id}/removal"] = null,
        ["POST /api/v1/notification-channels/{id}/test"] = "{}",
        ["GET /api/v1/notification-connectors"] = null,
        ["POST /api/v1/notification-connectors/{id}/test"] = "{}",
        ["POST /api/v1/worker-enrollments"] = """{"worker_id":"w"}""",
        ["POST /api/v1/worker-tokens"] = """{"worker_id":"w","environments":["dev"]}""",
        ["GET /api/v1/evidence/controls"] = null,
        ["GET /api/v1/runbook-catalog"] = null,
        ["GET /api/v1/me"] = null,
        ["GET /api/v1/accounts"] = null,
        ["GET /api/v1/accounts/{id}"] = null,
        ["PUT /api/v1/accounts/{id}"] = """{"kind":"account"}""",
        ["DELETE /api/v1/accounts/{id}"] = null,
        ["GET /api/v1/accounts/{id}/removal"] = null,
        ["GET /api/v1/accounts/{id}/owner"] = null,
        ["POST /api/v1/accounts/{id}/enable"] = null,
        ["POST /api/v1/accounts/{id}/disable"] = """{"reason":"r"}""",
        ["POST /api/v1/accounts/{id}/tokens"] = null,
        ["POST /api/v1/accounts/{id}/tokens/{token}/rotate"] = null,
        ["DELETE /api/v1/accounts/{id}/tokens/{token}"] = null,
        ["POST /api/v1/agent-tokens"] = """{"agent":"a"}""",
        ["POST /api/v1/agent-tokens/{id}/renew"] = null,
        ["DELETE /api/v1/agent-tokens/{id}"] = null,
        ["GET /api/v1/accounts/agents"] = null,
        ["POST /api/v1/accounts/agents/stop"] = """{"reason":"r"}""",
        ["POST /api/v1/accounts/agents/resume"] = null,
        ["GET /api/v1/sources"] = null,
        ["GET /api/v1/sources/{id}"] = null,
        ["PUT /api/v1/sources/{id}"] = """{"url":"https://git.example/ops.git"}""",
        ["POST /api/v1/sources/{id}/look"] = null,
        ["DELETE /api/v1/sources/{id}"] = null,
        ["GET /api/v1/sources/{id}/removal"] = null,
        ["GET /api/v1/hooks"] = null,
        ["GET /api/v1/hooks/{id}"] = null,
        ["GET /api/v1/hooks/{id}/deliveries"] = null,
        ["GET /api/v1/hooks/{id}/waiting"] = null,
        ["DELETE /api/v1/hooks/{id}/waiting"] = null,
        ["POST /api/v1/hooks/{id}/test"] = """{"alerts":[]}""",
        ["PUT /api/v1/hooks/{id}"] = """{"kind":"generic","rules":[{"name":"r","ticket":"INC-D01"}]}""",
        ["POST /api/v1/hooks/{id}/secret"] = "{}",
        ["DELETE /api/v1/hooks/{id}"] = null,
        ["GET /api/v1/access"] = null,
        ["POST /api/v1/access"] = """{"group":"g","targets":"team=g"}""",
        ["POST /api/v1/access/{id}/remove"] = "{}",
        ["GET /api/v1/access-explanation"] = null,
        ["GET /api/v1/users"] = null,
        ["POST /api/v1/users"] = """{"name":"carol"}""",
        ["POST /api/v1/users/{id}/edit"] = "{}",
        ["GET /api/v1/users/{id}/removal"] = null,
        ["POST /api/v1/users/{id}/disable"] = "{}",
        ["POST /api/v1/users/{id}/enable"] = "{}",
        ["POST /api/v1/users/{id}/reset"] = "{}",
        ["POST /api/v1/users/{id}/confirm"] = "{}",
        ["POST /api/v1/users/{id}/link"] = """{"none":true}""",
        ["POST /api/v1/users/{id}/invitation"] = null,
        ["GET /api/v1/user-proposals"] = null,
        ["GET /api/v1/user-proposals/{id}"] = null,
        ["POST /api/v1/user-proposals/{id}/accept"] = "{}",
        ["POST /api/v1/user-proposals/{id}/decline"] = "{}",
        ["GET /api/v1/target-proposals"] = null,
        ["GET /api/v1/target-proposals/{id}"] = null,
        ["POST /api/v1/target-proposals/{id}/accept"] = "{}",
        ["POST /api/v1/target-proposals/{id}/decline"] = "{}",
        ["GET /api/v1/policy"] = null,
        ["POST /api/v1/policy/suggest"] = """{"runbook_id":"rb-none","environment_profile":"dev-flex"}""",
        ["POST /api/v1/policy/check"] = """{"data":"version: 1"}""",
        ["GET /api/v1/policy/preset"] = null,
        ["POST /api/v1/policy/preset"] = """{"preset":"strict"}""",
        ["GET /api/v1/policy/proposals"] = null,
        ["GET /api/v1/policy/proposals/{id}"] = null,
        ["POST /api/v1/policy/proposals"] = """{"data":"version: 1","reason":"r"}""",
        ["POST /api/v1/policy/proposals/{id}/accept"] = "{}",
        ["POST /api/v1/policy/proposals/{id}/decline"] = "{}",
        ["GET /api/v1/runbook-proposals"] = null,
        ["GET /api/v1/runbook-proposals/{id}"] = null,
        ["POST /api/v1/runbook-proposals"] = """{"runbook_id":"rb-x","source":"s","reason":"r"}""",
        ["POST /api/v1/runbook-proposals/{id}/accept"] = "{}",
        ["POST /api/v1/runbook-proposals/{id}/decline"] = "{}",
        ["POST /mcp"] = """{"jsonrpc":"2.0","id":1,"method":"tools/list"}""",
        ["GET /api/v1/schedules"] = null,
        ["GET /api/v1/schedules/{id}"] = null,
        ["GET /api/v1/schedules/{id}/runs"] = null,
        ["POST /api/v1/schedules/preview"] = """{"cron":"0 3 * * *"}""",
        ["PUT /api/v1/schedules/{id}"] = """{"runbook_id":"rb-none","cron":"0 3 * * *"}""",
        ["DELETE /api/v1/schedules/{id}"] = null,
        ["POST /api/v1/schedules/{id}/run"] = "{}",
        ["POST /api/v1/schedules/{id}/pause"] = """{"reason":"r"}""",
        ["POST /api/v1/schedules/{id}/resume"] = "{}",
        ["GET /api/v1/feature-flags"] = null,
        ["PUT /api/v1/feature-flags/{name}"] = """{"enabled":true}""",
        ["POST /api/v1/admin/dashboard"] = null,
        ["POST /api/v1/admin/backout"] = """{"reason":"r"}""",
        ["GET /api/v1/audit"] = null,
        ["GET /api/v1/audit/csv"] = null,
        ["POST /api/v1/audit/token"] = null,
        ["DELETE /api/v1/audit/token"] = null,
        ["GET /api/v1/evidence"] = null,
        ["GET /api/v1/evidence/archive"] = null,
        ["GET /api/v1/on-call"] = null,
        ["POST /api/v1/grants"] = """{"schedule":"nightly","seconds":60}""",
        ["GET /api/v1/grants"] = null,
        ["GET /api/v1/grants/{id}"] = null,
        ["POST /api/v1/grants/{id}/revoke"] = "{}",
        ["GET /api/v1/break-glass"] = null,
        ["GET /api/v1/break-glass/{id}"] = null,
        ["POST /api/v1/break-glass"] = """{"ticket_id":"INC-D01","reason":"r"}""",
        ["POST /api/v1/break-glass/{id}/confirm"] = "{}",
        ["POST /api/v1/break-glass/{id}/decline"] = "{}",
        ["POST /api/v1/break-glass/{id}/review"] = """{"notes":"n"}""",
        ["GET /api/v1/notifications"] = null,
        ["POST /api/v1/notifications/{id}/resend"] = "{}",
        ["POST /api/v1/policy/trials"] = """{"data":"version: 1"}""",
        ["GET /api/v1/retention"] = null,
        ["GET /api/v1/retention/plan"] = null,
        ["GET /api/v1/retention/holds"] = null,
        ["POST /api/v1/retention/holds"] = """{"ticket":"INC-D01","reason":"r"}""",
        ["DELETE /api/v1/retention/holds/{id}"] = null,
        ["GET /api/v1/handoffs"] = null,
        ["GET /api/v1/handoffs/{id}"] = null,
        ["POST /api/v1/handoffs"] = """{"worker_mode":"dry_run","worker_targets":["d01"]}""",
        ["DELETE /api/v1/handoffs/{id}"] = null,
        ["GET /runtime/go-pilot/rollback-drill-notifications"] = null,
        ["GET /runtime/go-pilot/rollback-drill-notifications/dashboard"] = null,
        ["GET /runtime/go-pilot/rollback-drill-notifications/schedules/{id}"] = null,
        ["PUT /runtime/go-pilot/rollback-drill-notifications/schedules/{id}"] = "{}",
        ["POST /runtime/go-pilot/rollback-drill-notifications/deliver"] = "{}",
        ["POST /runtime/go-pilot/rollback-drill-notifications/{id}/acknowledgements"] = """{"provider":"slack","acknowledged_by":"a"}""",
        ["POST /runtime/go-pilot/rollback-drill-notifications/acknowledgements/bulk"] =
            """{"acknowledged_by":"a","routes":[{"schedule_id":"s","provider":"slack"}]}""",
        ["POST /runtime/go-pilot/rollback-drill-notifications/acknowledgements/audit-package"] = "{}",
        ["POST /runtime/go-pilot/rollback-drill-notifications/acknowledgements/audit-delivery"] = "{}",
        ["POST /runtime/go-pilot/rollback-drill-notifications/acknowledgements/audit-delivery/retry-plan"] = "{}",
        ["POST /runtime/go-pilot/rollback-drill-notifications/acknowledgements/audit-delivery/retry-plans/{id}/acknowledgements"] =
            """{"provider":"slack","acknowledged_by":"a"}""",
        ["POST /runtime/go-pilot/rollback-drill-notifications/acknowledgements/audit-delivery/worker-run"] = "{}",
        ["GET /runtime/go-pilot/rollback-drill-notifications/acknowledgements/audit-delivery/worker-runs"] = null,
        ["GET /runtime/go-pilot/rollback-drill-notifications/acknowledgements/audit-delivery/worker-dashboard"] = null,
        ["GET /runtime/go-pilot/rollback-drill-notifications/acknowledgements/audit-delivery/worker-health"] = null,
        ["GET /runtime/go-pilot/rollback-drill-notifications/acknowledgements/audit-delivery/worker-health-alerts"] = null,
        ["GET /runtime/go-pilot/rollback-drill-notifications/acknowledgements/audit-delivery/worker-health-alert-dashboard"] = null,
        ["POST /runtime/go-pilot/rollback-drill-notifications/acknowledgements/audit-delivery/worker-health-alerts/deliver"] = "{}",
        ["POST /runtime/go-pilot/rollback-drill-notifications/acknowledgements/audit-delivery/worker-health-alerts/{id}/acknowledgements"] =
            """{"provider":"slack","acknowledged_by":"a"}""",
    };

    [Fact]
    public void D01_RouteTable_EveryRoute_HasAccessPolicyAndTestEntry()
    {
        foreach (var endpoint in GetRouteEndpoints()) EndpointAuthorizationSummary.FromEndpoint(endpoint).ShouldNotBeNull(endpoint.DisplayName);
        GetAuthenticatedRoutes().Select(g => g.Route).ShouldBe(ValidBodiesByRoute.Keys, ignoreOrder: true);
    }

    [Fact]
    public async Task D01_EveryRoute_WithoutToken_Returns401()
    {
        foreach (var (route, _) in GetAuthenticatedRoutes()) (await CallRouteAsync(null, route, "1")).ShouldBeProblem(401, "unauthorized");
    }

    [Fact]
    public async Task D01_EveryRoute_WithUnauthorizedRole_Returns403()
    {
        foreach (var (route, access) in GetAuthenticatedRoutes())
        {
            foreach (var role in Roles.All.Except(access.Roles))
            {
                var response = await CallRouteAsync(fixture.Host.CreateToken("d01", "d01", role), route, "1");
                response.Status.ShouldBe(403, $"{route} as {role}: {response.Text}");
                response.ShouldBeProblem(403, "forbidden");
            }
        }
    }

    [Fact]
    public async Task D01_EveryRoute_OtherTenantsResource_RespondsAsForUnknownId()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var session = await tenant.StartSessionAsync("rb-harmless", "INC-D01");
        await using var worker = await tenant.ConnectWorkerAsync();
        foreach (var (route, access) in GetAuthenticatedRoutes().Where(g => g.Route.Contains("{id}", StringComparison.Ordinal)))
        {
            if (route.StartsWith("PUT", StringComparison.Ordinal))
                continue;
            var foreignId =
                route.Contains("/workers/", StringComparison.Ordinal) ? worker.Id
                : route.Contains("/runbooks/", StringComparison.Ordinal) ? "rb-harmless"
                : $"{session}";
            foreach (var role in access.Roles)
            {
                var token = fixture.Host.CreateToken("d01", "another", role);
                var foreign = await CallRouteAsync(token, route, foreignId);
                var random = await CallRouteAsync(token, route, route.Contains("/executions/", StringComparison.Ordinal) ? "987654321" : "rb-random");
                foreign.Status.ShouldBe(404, $"{route} as {role}: {foreign.Text}");
                RemoveTraceId(foreign).ShouldBe(RemoveTraceId(random), $"{route} as {role}");
            }
        }
    }

    [Theory]
    [InlineData("abc")]
    [InlineData("-1")]
    [InlineData("0")]
    [InlineData("*")]
    [InlineData("1,2")]
    [InlineData("9223372036854775808")]
    [InlineData("1e3")]
    [InlineData("..%2f1")]
    public async Task D07_GetSession_InvalidId_Returns404(string id) =>
        (await fixture.Host.CreateClient(fixture.Host.CreateToken("d07", "d07", "viewer")).GetAsync($"/api/v1/executions/{id}")).ShouldBeProblem(404, "not_found");

    private static string RemoveTraceId(TestApiResponse response)
    {
        var json = JsonNode.Parse(response.Text)!.AsObject();
        json.Remove("trace_id");
        return json.ToJsonString();
    }

    private Task<TestApiResponse> CallRouteAsync(string? token, string route, string id)
    {
        var (method, path) = (route.Split(' ')[0], route.Split(' ')[1]);
        path = path.Replace("{id}", id, StringComparison.Ordinal)
            .Replace("{step}", "1", StringComparison.Ordinal)
            .Replace("{name}", "worker_orchestration.enabled", StringComparison.Ordinal);
        var body = ValidBodiesByRoute[route] is { } json ? new StringContent(json, Encoding.UTF8, "application/json") : null;
        return fixture.Host.CreateClient(token).SendAsync(new HttpMethod(method), path, body);
    }

    private IEnumerable<(string Route, EndpointAuthorizationSummary Access)> GetAuthenticatedRoutes() =>
        from endpoint in GetRouteEndpoints()
        let access = EndpointAuthorizationSummary.FromEndpoint(endpoint)!
        where access is { IsAnonymous: false, IsWorker: false }
        from method in endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()!.HttpMethods
        select ($"{method} /{endpoint.RoutePattern.RawText!.Trim('/')}", access);

    private IEnumerable<RouteEndpoint> GetRouteEndpoints() =>
        fixture.Host.Api.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>();
}
