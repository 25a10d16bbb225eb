using System.Net.Http.Headers;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Dev.Demo;

/// <summary>
/// Creates and removes the fictional web shop that the sample history refers to: unreachable hosts, an AI agent account and a webhook.
/// </summary>
internal sealed class SampleShopSeeder(CavraClient client)
{
    private const string CredentialId = Sessions.SampleMarks.CredentialId;
    private const string AccountName = "demo-triage";
    private const string HookName = "demo-alerts";
    private const string ChannelName = "demo-audit";

    // These hosts get addresses from a documentation range (RFC 5737), and their credential keeps every run on them from workers.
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
            await client.Credentials[CredentialId].PutAsync(key, new() { Scope = environment }, cancellationToken);
        }

        for (var n = 0; n < Hosts.Length; n++)
        {
            var (name, environment, role) = Hosts[n];
            var host = new HostRequest
            {
                Address = $"192.0.2.{n + 1}",
                User = "nobody",
                Environment = environment,
                KeyCredential = CredentialId,
                HostKeys = [CreateFakeHostKey(n)],
                Labels = [new("role", role), new("team", role == "shop-web" ? "payments" : "platform"), new("made-up", "yes")],
            };
            await client.Hosts[name].PutAsync(host, cancellationToken);
        }

        var account = new AccountRequest
        {
            Kind = "agent",
            Owner = "amara",
            Team = "sre",
            Description = "Sample AI agent that triages shop alerts and starts runbooks",
        };
        await client.Accounts[AccountName].PutAsync(account, cancellationToken);
        var hook = new HookRequest
        {
            Kind = "alertmanager",
            Rules = [new() { Name = "disk", Runbook = "rb-full-disk", Ticket = "DEMO-ALERT", EnvironmentProfile = "prod-standard" }],
        };
        await client.Hooks[HookName].PutAsync(hook, cancellationToken);
    }

    /// <summary>Sends an audit package while the instance's sample receiver is down, so that there is a delivery to retry.</summary>
    internal async Task FailAuditDeliveryAsync(CavraClient operatorClient, CancellationToken cancellationToken)
    {
        await PutChannelAsync("down");
        await operatorClient.Runtime.GoPilot.RollbackDrillNotifications.Acknowledgements.AuditDelivery.PostAsync(
            new AuditDeliveryRequest { GeneratedBy = "demo", DeliveryProvider = "splunk" }, cancellationToken);
        await PutChannelAsync("up");

        Task PutChannelAsync(string state) => client.NotificationChannels[ChannelName].PutAsync(
            new NotificationChannelRequest
            {
                Type = "splunk",
                Url = $"http://demo-receiver.invalid/{state}",
                Token = "sample",
                Events = ["source.refused"],
                Settings = [new("assurance", "true")],
            },
            cancellationToken);
    }

    /// <summary>Removes the shop's hosts, account, webhook and credential, skipping any that do not exist.</summary>
    internal async Task RemoveResourcesAsync(CancellationToken cancellationToken)
    {
        foreach (var host in Hosts) await IgnoreNotFoundAsync(client.Hosts[host.Name].DeleteAsync(cancellationToken));
        await IgnoreNotFoundAsync(client.Accounts[AccountName].DeleteAsync(cancellationToken));
        await IgnoreNotFoundAsync(client.Hooks[HookName].DeleteAsync(cancellationToken));
        await IgnoreNotFoundAsync(client.NotificationChannels[ChannelName].DeleteAsync(cancellationToken));
        await IgnoreNotFoundAsync(client.Credentials[CredentialId].DeleteAsync(cancellationToken));
    }

    private static async Task IgnoreNotFoundAsync(Task removal)
    {
        try
        {
            await removal;
        }
        catch (CliFailureException e) when (e.Code == ApiError.NotFound)
        {
            // The resource was already removed.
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
}
