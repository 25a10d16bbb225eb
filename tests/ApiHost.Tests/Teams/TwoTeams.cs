using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Teams;

/// <summary>A tenant in which payments owns pay-1 and rb-pay-*, web owns web-1, and lb-1 is open.</summary>
internal sealed class TwoTeams(TestTenant tenant)
{
    public const string Entries = """
        preset: team
        access:
          - {id: pay, group: payments, targets: team=payments, runbooks: [rb-pay-*], can: [view, run_runbooks, run_commands, approve, edit_runbooks]}
          - {id: web, group: web, targets: team=web, runbooks: [rb-web-*], can: [view, run_runbooks, run_commands, approve, edit_runbooks]}
          - {id: watch, group: watchers, targets: team=payments, runbooks: [rb-pay-*], can: [view]}
          - {id: bot, group: "account:pay-bot", targets: team=payments, can: [run_commands]}

        """;

    public static Poller Wait { get; } = new(TestApiServer.WaitTimeout, TimeSpan.FromMilliseconds(20));

    public TestTenant Tenant => tenant;

    public TestApiClient Member { get; } = tenant.CreateClient("paula", "operator", "payments");

    public TestApiClient Lead { get; } = tenant.CreateClient("petra", "operator", "approver", "admin", "payments");

    public TestApiClient Outsider { get; } = tenant.CreateClient("wim", "viewer", "operator", "approver", "web");

    public TestApiClient OutsideAdmin { get; } = tenant.CreateClient("wanda", "operator", "approver", "admin", "web");

    public static Task<TwoTeams> CreateAsync(ApiFixture fixture, string policy = Entries) => CreateAsync(fixture.CreateTenant(), policy);

    public static async Task<TwoTeams> CreateAsync(TestTenant tenant, string policy)
    {
        var teams = new TwoTeams(tenant);
        var key = ArtifactTestSession.CreateBinaryContent("not a key"u8.ToArray());
        await Expect(teams.Lead.SendAsync(HttpMethod.Put, "/api/v1/credentials/cred-ssh?scope=prod", key));
        foreach (var (name, team) in new[] { ("pay-1", "payments"), ("web-1", "web"), ("lb-1", "edge") })
            await Expect(teams.PutHostAsync(name, team));
        foreach (var client in new[] { teams.Member, teams.Outsider, teams.OutsideAdmin })
            await client.GetAsync("/api/v1/me");
        await teams.Tenant.AcceptPolicyAsync(policy);
        return teams;
    }

    public static async Task<TestApiResponse> Expect(Task<TestApiResponse> request)
    {
        var response = await request;
        response.Status.ShouldBeInRange(200, 299, response.Text);
        return response;
    }

    public static string CreateHostKey(string machine) => "ssh-ed25519 "
        + Convert.ToBase64String([0, 0, 0, 11, .. "ssh-ed25519"u8, 0, 0, 0, 32, .. SHA256.HashData(Encoding.UTF8.GetBytes(machine))]);

    public static Task<TestApiResponse> RequestAsync(TestApiClient client, string command, string hosts, string? ticket = null) =>
        client.PostAsync("/api/v1/commands", new { command, hosts = hosts.Split(' '), ticket_id = ticket, reason = command });

    public static async Task<long> RunAsync(TestApiClient client, string command, string hosts, string? ticket = null) =>
        (await Expect(RequestAsync(client, command, hosts, ticket)))["session_id"].GetInt64();

    public static Task<TestApiResponse> SaveRunbookAsync(TestApiClient client, string id, string step, string header = "") => client.PutAsync(
        $"/api/v1/runbooks/{id}", $"runbook_id: {id}\ntitle: A job\nenvironments: [prod]\n{header}steps:\n  - {step}\n", "application/yaml");

    public static async Task<List<string>> ListAsync(TestApiClient client, string path, string field) =>
        [.. (await Expect(client.GetAsync("/api/v1/" + path)))["items"].EnumerateArray().Select(item => item.GetProperty(field).ToString())];

    public Task<TestApiResponse> PutHostAsync(string name, string team, string? machine = null, string user = "deploy") => OutsideAdmin.PutAsync(
        $"/api/v1/hosts/{name}",
        new
        {
            address = name + ".invalid",
            user,
            environment = "prod",
            key_credential = "cred-ssh",
            labels = new { team },
            host_keys = new[] { CreateHostKey(machine ?? name) },
        });
}
