using System.Net.Http.Json;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.ConsoleTests.Browser;

/// <summary>Adds SSH hosts to the inventory, and a runbook that waits on each host until the test releases it.</summary>
internal static class RolloutHostSeeder
{
    private const string RolloutRunbookYaml = """
        runbook_id: rb-rollout
        title: Restart one after the other
        owner: sre
        environments: [dev]
        inputs: [{name: mark, pattern: "[a-z]+"}]
        steps:
          - name: Restart
            hosts: role=rolled
            rollout: {at_once: 1}
            shell: true
            command: "echo ran >>/tmp/{{inputs.mark}}.ran; until test -e /tmp/{{inputs.mark}}.go; do sleep 0.1; done"
            confidence_score: 0.99
        """;

    public static async Task SeedHostsAndRunbookAsync(HttpClient admin, SshHostFixture hosts)
    {
        using var key = new ByteArrayContent(await File.ReadAllBytesAsync(hosts.KeyFile));
        key.Headers.ContentType = new("application/octet-stream");
        using var stored = await admin.PutAsync(new Uri("/api/v1/credentials/cred-rolled?scope=dev", UriKind.Relative), key);
        stored.IsSuccessStatusCode.ShouldBeTrue(await stored.Content.ReadAsStringAsync());
        foreach (var host in hosts.All)
        {
            using var added = await admin.PutAsJsonAsync(new Uri("/api/v1/hosts/" + host.Name, UriKind.Relative), new
            {
                address = host.Address,
                port = host.Port,
                user = host.User,
                environment = "dev",
                key_credential = "cred-rolled",
                host_keys = new[] { host.HostKey },
                labels = new { role = "rolled" },
            });
            added.IsSuccessStatusCode.ShouldBeTrue(await added.Content.ReadAsStringAsync());
        }

        await ConsoleTestRunbooks.SaveRunbookAsync(admin, "rb-rollout", RolloutRunbookYaml);
    }
}
