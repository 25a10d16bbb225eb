using System.Net;
using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Faults;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Workers;

/// <summary>Tests a worker that runs as a non-root user. See docs/guides/workers.md.</summary>
[Collection(FaultCollection.Name)]
public sealed class NonRootWorkerTests(FaultInstallationFixture installation) : IAsyncDisposable
{
    // A user ID that belongs to no account.
    private const int UserId = 61001;

    private const string Runbook = """
        runbook_id: rb-system-ordinary
        title: A step of each kind
        owner: sre
        environments: [dev]
        steps:
          - {name: Here, command: ["/bin/sh", "-c", "echo here >note && cat note"], confidence_score: 0.99}
          - {name: The machine, connector: host, command: [cat, /etc/hostname], confidence_score: 0.99}
          - {name: A host, connector: ssh, hosts: reached, command: [hostname], confidence_score: 0.99}
          - {name: It again, connector: ssh, hosts: reached, command: [hostname], confidence_score: 0.99}
        """;

    [SshHostsFact]
    public async Task Worker_NonRootUser_RunsSandboxHostAndSshSteps()
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("reached"));
        // The other worker has no host access, so only this one can take the run.
        var worker = installation.Processes.StartWorkerAsUser(UserId, "local-2", "--environments", "dev", "--host-access", "read");
        await installation.WaitForWorkerAsync("local-2", w => w["state"]!.GetValue<string>() == "idle" && w["transport"] is not null);
        var client = installation.Client;
        await AddHostToInventoryAsync(installation.Processes, hosts);
        await client.PutRunbookAsync("rb-system-ordinary", Runbook);

        var events = await client.WaitForEndAsync(await client.StartSessionAsync("ORDINARY-1", "rb-system-ordinary", "dev-flex"));

        events[^1]["event"]!.GetValue<string>().ShouldBe("session.completed", string.Join('\n', events.TakeLast(4).Select(e => e.ToJsonString())));
        string.Concat(events.Where(e => e["event"]!.GetValue<string>() == "execution.step.output").Select(e => e["payload"]!["data"]))
            .ShouldBe($"here\n{await File.ReadAllTextAsync("/etc/hostname")}reached\nreached\n");
        File.ReadLines($"/proc/{worker.Id}/status").First(line => line.StartsWith("Uid:", StringComparison.Ordinal)).ShouldContain($"{UserId}");
    }

    // Other tests start a worker with the same name, so it must also stop after a failure.
    public async ValueTask DisposeAsync()
    {
        if (installation.Processes.WorkerProcesses.GetValueOrDefault("local-2") is { HasExited: false }) await installation.StopWorkerAsync("local-2");
    }

    private static async Task AddHostToInventoryAsync(RunningInstallation installation, SshHostFixture hosts)
    {
        using var admin = installation.CreateClient("admin");
        using var key = new ByteArrayContent(await File.ReadAllBytesAsync(hosts.KeyFile));
        key.Headers.ContentType = new("application/octet-stream");
        using var keyResponse = await admin.PutAsync(new Uri("/api/v1/credentials/cred-dev-key?scope=dev", UriKind.Relative), key);
        keyResponse.StatusCode.ShouldBe(HttpStatusCode.Created, await keyResponse.Content.ReadAsStringAsync());
        var host = hosts["reached"];
        var body = new JsonObject
        {
            ["address"] = host.Address,
            ["port"] = host.Port,
            ["user"] = host.User,
            ["environment"] = "dev",
            ["key_credential"] = "cred-dev-key",
            ["host_keys"] = new JsonArray(host.HostKey),
        };
        using var content = new StringContent(body.ToJsonString(), System.Text.Encoding.UTF8, "application/json");
        using var hostResponse = await admin.PutAsync(new Uri("/api/v1/hosts/reached", UriKind.Relative), content);
        hostResponse.StatusCode.ShouldBe(HttpStatusCode.Created, await hostResponse.Content.ReadAsStringAsync());
    }
}
