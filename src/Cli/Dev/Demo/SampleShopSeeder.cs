using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Dev.Demo;

/// <summary>
/// Creates and removes the fictional web shop that the sample history refers to: unreachable hosts, an AI agent account and a webhook.
/// </summary>
internal sealed class SampleShopSeeder(ApiClient api)
{
    /// <summary>The API endpoint that generates and deletes sample runs.</summary>
    internal const string HistoryPath = "/api/v1/demo/history";

    private const string CredentialId = "cred-demo-shop";
    private const string AccountPath = "/api/v1/accounts/demo-triage";
    private const string HookPath = "/api/v1/hooks/demo-alerts";

    // These hosts get addresses from a documentation range (RFC 5737), so they are never reachable.
    private static readonly (string Name, string Environment, string Role)[] Hosts =
    [
        .. Enumerable.Range(1, 6).Select(n => ($"shop-web-{n}", "prod", "shop-web")),
        ("shop-lb-1", "prod", "shop-lb"), ("shop-db-1", "prod", "shop-db"),
        ("stage-web-1", "staging", "shop-web"), ("stage-web-2", "staging", "shop-web"), ("stage-lb-1", "staging", "shop-lb"),
        ("dev-web-1", "dev", "shop-web"), ("dev-web-2", "dev", "shop-web"), ("dev-lb-1", "dev", "shop-lb"),
    ];

    /// <summary>Creates or updates the shop's credential, hosts, account and webhook.</summary>
    internal async Task SeedAsync(CancellationToken cancellationToken)
    {
        foreach (var environment in Hosts.Select(h => h.Environment).Distinct())
        {
            using var key = new StringContent("sample data: not a real key");
            key.Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
            await api.SendAsync(HttpMethod.Put, $"/api/v1/credentials/{CredentialId}?scope={environment}", key, cancellationToken);
        }

        for (var n = 0; n < Hosts.Length; n++)
        {
            var (name, environment, role) = Hosts[n];
            await PutJsonAsync("/api/v1/hosts/" + name, new()
            {
                ["address"] = $"192.0.2.{n + 1}",
                ["user"] = "nobody",
                ["environment"] = environment,
                ["key_credential"] = CredentialId,
                ["host_keys"] = new JsonArray(CreateFakeHostKey(n)),
                ["labels"] = new JsonObject
                {
                    ["role"] = role,
                    ["team"] = role == "shop-web" ? "payments" : "platform",
                    ["made-up"] = "yes",
                },
            }, cancellationToken);
        }

        await PutJsonAsync(AccountPath, new()
        {
            ["kind"] = "agent",
            ["owner"] = "amara",
            ["team"] = "sre",
            ["description"] = "Sample AI agent that triages shop alerts and starts runbooks",
        }, cancellationToken);
        await PutJsonAsync(HookPath, new()
        {
            ["kind"] = "alertmanager",
            ["rules"] = new JsonArray(new JsonObject
            {
                ["name"] = "disk",
                ["runbook"] = "rb-full-disk",
                ["ticket"] = "DEMO-ALERT",
                ["environment_profile"] = "prod-standard"
            }),
        }, cancellationToken);
    }

    /// <summary>Removes the shop's hosts, account, webhook and credential, skipping any that do not exist.</summary>
    internal async Task RemoveResourcesAsync(CancellationToken cancellationToken)
    {
        foreach (var path in Hosts.Select(h => "/api/v1/hosts/" + h.Name).Append(AccountPath).Append(HookPath)
            .Append("/api/v1/credentials/" + CredentialId))
        {
            try
            {
                await api.DeleteAsync(path, cancellationToken);
            }
            catch (CliFailureException e) when (e.Message.StartsWith(ApiError.NotFound, StringComparison.Ordinal))
            {
                // The resource was already removed.
            }
        }
    }

    // Returns a well-formed public key that has no known private key.
    private static string CreateFakeHostKey(int number)
    {
        var blob = new byte[51];
        "\0\0\0\u000bssh-ed25519\0\0\0\u0020"u8.CopyTo(blob);
        blob.AsSpan(19).Fill((byte)(number + 1));
        return "ssh-ed25519 " + Convert.ToBase64String(blob);
    }

    private async Task PutJsonAsync(string path, JsonObject resource, CancellationToken cancellationToken)
    {
        using var body = new ByteArrayContent(Encoding.UTF8.GetBytes(resource.ToJsonString()));
        body.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        await api.SendAsync(HttpMethod.Put, path, body, cancellationToken);
    }
}
