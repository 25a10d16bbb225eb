using System.Net;
using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Faults;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Workers;

/// <summary>Tests a worker that runs as a non-root user. See docs/guides/workers.md.</summary>
[Collection(FaultCollection.Name)]
public sealed class OrdinaryWorkerTests(FaultInstallation installation)
{
    // A user ID that belongs to no account.
    private const int User = 61001;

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
    public async Task WorkerOfAnOrdinaryUser_RunsSteps_InItsSandboxOnItsMachineAndOnHosts()
    {
        await using var hosts = await SshHosts.Start(new SshHostSetup("reached"));
        // The other worker has no host access, so only this one can take the run.
        var worker = installation.Processes.StartWorkerAs(User, "local-2", "--environments", "dev", "--host-access", "read");
        await installation.WorkerIs("local-2", w => w["state"]!.GetValue<string>() == "idle" && w["transport"] is not null);
        var client = installation.Client;
        await Enroll(installation.Processes, hosts);
        await client.Put("rb-system-ordinary", Runbook);

        var events = await client.FollowToEnd(await client.Start("ORDINARY-1", "rb-system-ordinary", "dev-flex"));

        events[^1]["event"]!.GetValue<string>().ShouldBe("session.completed", string.Join('\n', events.TakeLast(4).Select(e => e.ToJsonString())));
        events.Where(e => e["event"]!.GetValue<string>() == "execution.step.output").Select(e => e["payload"]!["data"]!.GetValue<string>())
            .ShouldBe(["here\n", await File.ReadAllTextAsync("/etc/hostname"), "reached\n", "reached\n"]);
        File.ReadLines($"/proc/{worker.Id}/status").First(line => line.StartsWith("Uid:", StringComparison.Ordinal)).ShouldContain($"{User}");
        await installation.StopWorker("local-2");
    }

    private static async Task Enroll(RunningInstallation installation, SshHosts hosts)
    {
        using var admin = installation.Client("admin");
        using var key = new ByteArrayContent(await File.ReadAllBytesAsync(hosts.KeyFile));
        key.Headers.ContentType = new("application/octet-stream");
        using var stored = await admin.PutAsync(new Uri("/api/v1/credentials/cred-dev-key?scope=dev", UriKind.Relative), key);
        stored.StatusCode.ShouldBe(HttpStatusCode.Created, await stored.Content.ReadAsStringAsync());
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
        using var added = await admin.PutAsync(new Uri("/api/v1/hosts/reached", UriKind.Relative), content);
        added.StatusCode.ShouldBe(HttpStatusCode.Created, await added.Content.ReadAsStringAsync());
    }
}
