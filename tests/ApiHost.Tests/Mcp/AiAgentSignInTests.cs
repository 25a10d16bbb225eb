using System.Net;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;
using Microsoft.AspNetCore.WebUtilities;
using ModelContextProtocol.Authentication;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;

namespace Cavra.Actors.ApiHost.Tests.Mcp;

/// <summary>
/// Uses the official MCP client to sign an AI agent in at the organization's identity provider. The agent's actions must identify both the
/// user and the agent.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class AiAgentSignInTests : IAsyncLifetime
{
    private const string OAuthClientId = "claude-code";
    private OidcIssuerStandIn _issuer = null!;

    public async ValueTask InitializeAsync()
    {
        _issuer = await OidcIssuerStandIn.StartAsync();
        (_issuer.AiAgentClientId, _issuer.Roles) = (OAuthClientId, ["operator", "approver", "admin", "auditor"]);
    }

    public ValueTask DisposeAsync() => _issuer.DisposeAsync();

    [Fact]
    public async Task AiAgent_SignedInWithOAuth_ActsForUserButCannotApprove()
    {
        await using var host = await StartServerAsync();
        using var http = new HttpClient { BaseAddress = host.Address };
        var person = host.CreateClient(_issuer.CreateAccessToken());
        (await person.PutAsync("/api/v1/runbooks/rb-a", "runbook_id: rb-a\ntitle: A\nsteps: [{name: S, command: [touch, a]}]\n", "application/yaml"))
            .Status.ShouldBe(201);
        string? token = null;
        await using var agent = await ConnectWithOAuthAsync(host, http, t => token = t);

        var started = await agent.CallToolAsync("start_run", new Dictionary<string, object?>
        {
            ["runbook_id"] = "rb-a",
            ["ticket_id"] = "INC-1",
            ["reason"] = "it is full",
            ["environment_profile"] = "dev-flex",
        });

        started.IsError.ShouldNotBe(true, GetFirstText(started));
        var sessionId = JsonNode.Parse(GetFirstText(started))!["run"]!.GetValue<long>();
        // The provider may have approvers who have not signed in yet, so their absence is only a warning.
        var preview = await person.PostAsync("/api/v1/executions/preview", new { runbook_id = "rb-a", ticket_id = "INC-9", environment = "dev" });
        preview["warnings"].ToString().ShouldContain("1 of approver");
        var session = await person.GetAsync($"/api/v1/executions/{sessionId}");
        session["requested_by"].GetString().ShouldBe("otto");
        (session["origin"].GetProperty("source").GetString(), session["origin"].GetProperty("name").GetString()).ShouldBe(("agent", OAuthClientId));
        var auditEntry = (await person.GetAsync("/api/v1/audit?action=agent.*"))["items"].EnumerateArray().ShouldHaveSingleItem();
        (auditEntry.GetProperty("actor").GetString(), auditEntry.GetProperty("action").GetString(), auditEntry.GetProperty("object").GetString())
            .ShouldBe(("otto", "agent.start_run", "agent:" + OAuthClientId));

        var refused = await agent.CallToolAsync("start_run", new Dictionary<string, object?>
        {
            ["runbook_id"] = "rb-unknown",
            ["ticket_id"] = "INC-2",
            ["reason"] = "it is full",
        });
        refused.IsError.ShouldBe(true);
        var requests = (await person.GetAsync("/api/v1/account-requests"))["items"].EnumerateArray().ToList();
        requests.Select(r => string.Join(' ', new[] { "account", "person", "action", "outcome" }.Select(m => r.GetProperty(m).GetString()))).ShouldBe(
            [$"{OAuthClientId} otto agent.start_run runbook_not_found", $"{OAuthClientId} otto agent.start_run ok"]);
        requests[1].GetProperty("run").GetProperty("session_id").GetInt64().ShouldBe(sessionId);
        (await person.GetAsync("/api/v1/account-requests?outcome=refused"))["items"].GetArrayLength().ShouldBe(1);

        // The AI agent holds the user's token, but still cannot approve by calling the API directly.
        var direct = host.CreateClient(token!);
        (await direct.PostAsync($"/api/v1/executions/{sessionId}/approve", new { step_number = 1, approved = true })).ShouldBeProblem(403, "person_required");
        // The server records a refusal after it has sent the response.
        var poller = new Poller(TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(100));
        await poller.UntilAsync(async () => (await person.GetAsync("/api/v1/account-requests?outcome=refused"))["items"].GetArrayLength() >= 2);
        var directRequest = (await person.GetAsync("/api/v1/account-requests"))["items"][0];
        string.Join(' ', new[] { "account", "person", "action", "outcome" }.Select(m => directRequest.GetProperty(m).GetString()))
            .ShouldBe($"{OAuthClientId} otto agent.request person_required");
        directRequest.GetProperty("detail").GetString().ShouldStartWith($"POST /api/v1/executions/{sessionId}/approve: ");
        (await person.PostAsync("/api/v1/accounts/agents/stop", new { reason = "drill" })).Status.ShouldBe(200);
        (await direct.GetAsync("/api/v1/executions")).ShouldBeProblem(403, "agents_stopped");
        (await person.GetAsync("/api/v1/executions")).Status.ShouldBe(200);
        (await person.GetAsync("/api/v1/diagnostics"))["checks"].ToString().ShouldContain("CAVRA_AGENTS__UNLISTED_CLIENTS=true");
    }

    [Fact]
    public async Task Mcp_UnauthenticatedRequest_Returns401LinkingToIssuerMetadata()
    {
        await using var host = await StartServerAsync();
        using var http = new HttpClient { BaseAddress = host.Address };

        using var refused = await http.PostAsync(new Uri("/mcp", UriKind.Relative), null);
        var other = await http.GetAsync(new Uri("/api/v1/executions", UriKind.Relative));

        refused.StatusCode.ShouldBe(HttpStatusCode.Unauthorized);
        var address = new Uri(host.Address, "/.well-known/oauth-protected-resource/mcp");
        refused.Headers.WwwAuthenticate.ToString().ShouldBe($"Bearer resource_metadata=\"{address}\", scope=\"openid\"");
        other.Headers.WwwAuthenticate.ToString().ShouldBe("Bearer");
        using var metadata = JsonDocument.Parse(await http.GetStringAsync(address));
        metadata.RootElement.GetProperty("resource").GetString().ShouldBe(new Uri(host.Address, "/mcp").AbsoluteUri);
        metadata.RootElement.GetProperty("authorization_servers")[0].GetString().ShouldBe(_issuer.Address);
    }

    private Task<TestApiServer> StartServerAsync() => TestApiServer.StartAsync(new()
    {
        ["JWKS"] = _issuer.Address + "/jwks",
        ["ISSUER"] = _issuer.Address,
        ["AGENTS:CLIENTS"] = OAuthClientId,
        ["AGENTS:UNLISTED_CLIENTS"] = "false",
    });

    private static Task<McpClient> ConnectWithOAuthAsync(TestApiServer host, HttpClient http, Action<string> onToken) =>
        McpClient.CreateAsync(new HttpClientTransport(
        new()
        {
            Endpoint = new Uri(host.Address, "/mcp"),
            TransportMode = HttpTransportMode.StreamableHttp,
            OAuth = new()
            {
                ClientId = OAuthClientId,
                RedirectUri = new Uri("http://127.0.0.1:1/callback"),
                AuthorizationCallbackHandler = SimulateBrowserSignInAsync,
                TokenCache = new ObservingTokenCache(onToken),
            },
        },
        http));

    /// <summary>Simulates the user's browser: requests the authorization URL and returns the code from the redirect.</summary>
    private static async Task<AuthorizationResult?> SimulateBrowserSignInAsync(
        AuthorizationCallbackContext context, CancellationToken cancellationToken)
    {
        using var browser = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false });
        using var redirect = await browser.GetAsync(context.AuthorizationUri, cancellationToken);
        var query = QueryHelpers.ParseQuery(redirect.Headers.Location!.Query);
        return new() { Code = query["code"].ToString(), State = query["state"] };
    }

    private static string GetFirstText(CallToolResult result) => result.Content.OfType<TextContentBlock>().First().Text;

    private sealed class ObservingTokenCache(Action<string> onToken) : ITokenCache
    {
        private TokenContainer? _tokens;

        public ValueTask StoreTokensAsync(TokenContainer tokens, CancellationToken cancellationToken)
        {
            _tokens = tokens;
            onToken(tokens.AccessToken);
            return ValueTask.CompletedTask;
        }

        public ValueTask<TokenContainer?> GetTokensAsync(CancellationToken cancellationToken) => new(_tokens);
    }
}
