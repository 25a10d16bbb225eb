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
public sealed class AgentSignInTests : IAsyncLifetime
{
    private const string Client = "claude-code";
    private IssuerStandIn _issuer = null!;

    public async ValueTask InitializeAsync()
    {
        _issuer = await IssuerStandIn.Start();
        (_issuer.AgentClient, _issuer.Roles) = (Client, ["operator", "approver", "admin", "auditor"]);
    }

    public ValueTask DisposeAsync() => _issuer.DisposeAsync();

    [Fact]
    public async Task Agent_FindsTheIssuer_AndActsInThePersonsName_ButDecidesNothing()
    {
        await using var host = await StartHost();
        using var http = new HttpClient { BaseAddress = host.Address };
        var person = host.Client(_issuer.AccessToken());
        (await person.Put("/api/v1/runbooks/rb-a", "runbook_id: rb-a\ntitle: A\nsteps: [{name: S, command: [touch, a]}]\n", "application/yaml"))
            .Status.ShouldBe(201);
        string? token = null;
        await using var agent = await Connect(host, http, t => token = t);

        var started = await agent.CallToolAsync("start_run", new Dictionary<string, object?>
        {
            ["runbook_id"] = "rb-a",
            ["ticket_id"] = "INC-1",
            ["reason"] = "it is full",
            ["environment_profile"] = "dev-flex",
        });

        started.IsError.ShouldNotBe(true, Text(started));
        var run = JsonNode.Parse(Text(started))!["run"]!.GetValue<long>();
        var session = await person.Get($"/api/v1/executions/{run}");
        session["requested_by"].GetString().ShouldBe("otto");
        (session["origin"].GetProperty("source").GetString(), session["origin"].GetProperty("name").GetString()).ShouldBe(("agent", Client));
        var noted = (await person.Get("/api/v1/audit?action=agent.*"))["items"].EnumerateArray().ShouldHaveSingleItem();
        (noted.GetProperty("actor").GetString(), noted.GetProperty("action").GetString(), noted.GetProperty("object").GetString())
            .ShouldBe(("otto", "agent.start_run", "agent:" + Client));

        var refused = await agent.CallToolAsync("start_run", new Dictionary<string, object?>
        {
            ["runbook_id"] = "rb-unknown",
            ["ticket_id"] = "INC-2",
            ["reason"] = "it is full",
        });
        refused.IsError.ShouldBe(true);
        var requests = (await person.Get("/api/v1/account-requests"))["items"].EnumerateArray().ToList();
        requests.Select(r => string.Join(' ', new[] { "account", "person", "action", "outcome" }.Select(m => r.GetProperty(m).GetString()))).ShouldBe(
            [$"{Client} otto agent.start_run runbook_not_found", $"{Client} otto agent.start_run ok"]);
        requests[1].GetProperty("run").GetProperty("session_id").GetInt64().ShouldBe(run);
        (await person.Get("/api/v1/account-requests?outcome=refused"))["items"].GetArrayLength().ShouldBe(1);

        // The AI agent holds the user's token, but still cannot approve by calling the API directly.
        var direct = host.Client(token!);
        (await direct.Post($"/api/v1/executions/{run}/approve", new { step_number = 1, approved = true })).ShouldBeProblem(403, "person_required");
        // The server records a refusal after it has sent the response.
        var poller = new Poller(TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(100));
        await poller.UntilAsync(async () => (await person.Get("/api/v1/account-requests?outcome=refused"))["items"].GetArrayLength() >= 2);
        var own = (await person.Get("/api/v1/account-requests"))["items"][0];
        string.Join(' ', new[] { "account", "person", "action", "outcome" }.Select(m => own.GetProperty(m).GetString()))
            .ShouldBe($"{Client} otto agent.request person_required");
        own.GetProperty("detail").GetString().ShouldStartWith($"POST /api/v1/executions/{run}/approve: ");
        (await person.Post("/api/v1/accounts/agents/stop", new { reason = "drill" })).Status.ShouldBe(200);
        (await direct.Get("/api/v1/executions")).ShouldBeProblem(403, "agents_stopped");
        (await person.Get("/api/v1/executions")).Status.ShouldBe(200);
    }

    [Fact]
    public async Task Metadata_NamesTheIssuer_AndA401LeadsToIt()
    {
        await using var host = await StartHost();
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

    private Task<TestHost> StartHost() => TestHost.Start(new()
    {
        ["JWKS"] = _issuer.Address + "/jwks",
        ["ISSUER"] = _issuer.Address,
        ["AGENTS:CLIENTS"] = Client,
    });

    private static Task<McpClient> Connect(TestHost host, HttpClient http, Action<string> token) => McpClient.CreateAsync(new HttpClientTransport(
        new()
        {
            Endpoint = new Uri(host.Address, "/mcp"),
            TransportMode = HttpTransportMode.StreamableHttp,
            OAuth = new()
            {
                ClientId = Client,
                RedirectUri = new Uri("http://127.0.0.1:1/callback"),
                AuthorizationCallbackHandler = Browse,
                TokenCache = new Seen(token),
            },
        },
        http));

    /// <summary>Simulates the user's browser: requests the authorization URL and returns the code from the redirect.</summary>
    private static async Task<AuthorizationResult?> Browse(AuthorizationCallbackContext asked, CancellationToken stop)
    {
        using var browser = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false });
        using var back = await browser.GetAsync(asked.AuthorizationUri, stop);
        var query = QueryHelpers.ParseQuery(back.Headers.Location!.Query);
        return new() { Code = query["code"].ToString(), State = query["state"] };
    }

    private static string Text(CallToolResult result) => result.Content.OfType<TextContentBlock>().First().Text;

    private sealed class Seen(Action<string> token) : ITokenCache
    {
        private TokenContainer? _kept;

        public ValueTask StoreTokensAsync(TokenContainer tokens, CancellationToken cancellationToken)
        {
            _kept = tokens;
            token(tokens.AccessToken);
            return ValueTask.CompletedTask;
        }

        public ValueTask<TokenContainer?> GetTokensAsync(CancellationToken cancellationToken) => new(_kept);
    }
}
