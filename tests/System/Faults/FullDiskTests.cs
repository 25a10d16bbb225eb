using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.History;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Npgsql;

namespace Cavra.Actors.SystemTests.Faults;

/// <summary>Tests a full installation on a disk that fills up and on a read-only database (F02).</summary>
[Collection(UsualCollection.Name)]
public sealed class FullDiskTests(UsualInstallation usual)
{
    private const string Runbook = """
        runbook_id: rb-full-disk
        title: Look, ask, act
        owner: sre
        environments: [dev]
        steps:
          - {name: Look, command: ["/bin/echo", "looking"], confidence_score: 0.99}
          - {name: Act, command: ["/bin/echo", "acting"], critical: true, rollback: {command: ["/bin/true"], conditions: [failure]}}
        """;

    [SmallDiskFact]
    public async Task F02_DiskFull_WritesAre503WithRetryAfter_NothingPassesUnaudited_GoesOnWhenThereIsRoom()
    {
        using var disk = SmallDisk.Mount();
        var settings = new Dictionary<string, string> { ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamples };
        await using var installation = await RunningInstallation.Start(disk.Folder("data"), workers: 1, started: 1, settings);
        using var client = new SessionClient(installation);
        var session = await Waiting(client, "DISK-1");

        disk.Fill();
        await Unavailable(client, session, maySucceed: true);
        await Ready(installation, HttpStatusCode.ServiceUnavailable, "full");
        disk.Free();
        await Ready(installation, HttpStatusCode.OK, "\"ready\"");

        await GoesOn(client, session);
        await HistoryChecker.ShouldHold(installation.Dev.Database);
    }

    [Fact]
    public async Task F02_DatabaseReadOnly_WritesAre503WithRetryAfter_NothingPassesUnaudited_GoesOnAfterwards()
    {
        var (installation, client) = (usual.Processes, usual.Client);
        var session = await Waiting(client, "READ-1");

        await Execute(installation, "ALTER DATABASE cavra SET default_transaction_read_only = on");
        await Unavailable(client, session, maySucceed: false);
        await Ready(installation, HttpStatusCode.ServiceUnavailable, "read-only");
        (await client.Get(session))["state"]!.GetValue<string>().ShouldBe("waiting_for_approval", "reading goes on");
        await Execute(installation, "ALTER DATABASE cavra RESET default_transaction_read_only");

        await GoesOn(client, session);
        await HistoryChecker.ShouldHold(installation.Dev.Database);
    }

    /// <summary>Waits until <c>/readyz</c> returns the given status and its body contains the given text.</summary>
    private static async Task Ready(RunningInstallation installation, HttpStatusCode status, string word)
    {
        using var http = installation.Client();
        var last = "";
        await FaultInstallation.Poller.UntilAsync(async () =>
        {
            using var answer = await http.GetAsync(new Uri("/readyz", UriKind.Relative));
            last = $"{answer.StatusCode} {await answer.Content.ReadAsStringAsync()}";
            return answer.StatusCode == status && last.Contains(word, StringComparison.Ordinal);
        });
        last.ShouldContain(word);
    }

    private static async Task<long> Waiting(SessionClient client, string ticket)
    {
        await client.Put("rb-full-disk", Runbook);
        var session = await client.Start(ticket, "rb-full-disk", "dev-flex");
        await client.FollowTo(session, "approval.requested");
        return session;
    }

    /// <summary>Asserts that write requests return 503, including a request that would write only the audit row of its refusal.</summary>
    private static async Task Unavailable(SessionClient client, long session, bool maySucceed)
    {
        (string Path, JsonObject Body)[] writes =
        [
            ("/api/v1/executions", SessionClient.Creation("DISK-2", "rb-full-disk")),
            // This request would be refused, but its refusal needs an audit row.
            ($"/api/v1/executions/{session}/directive", new() { ["directive"] = "resume", ["reason"] = "not paused" }),
        ];
        var unavailable = 0;
        foreach (var (path, body) in writes)
        {
            // A database page may still have free space just after the disk fills up.
            for (var tries = 0; tries < (maySucceed ? 20 : 1); tries++)
            {
                if (maySucceed && path == "/api/v1/executions") body["ticket_id"] = $"DISK-{Guid.NewGuid():N}";
                using var answer = await client.Try(HttpMethod.Post, path, body);
                var text = await answer.Content.ReadAsStringAsync();
                if (answer.StatusCode != HttpStatusCode.ServiceUnavailable && maySucceed) continue;
                answer.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable, $"{path}: {text}");
                JsonNode.Parse(text)!["code"]!.GetValue<string>().ShouldBe("unavailable");
                answer.Headers.RetryAfter!.Delta!.Value.ShouldBeGreaterThan(TimeSpan.Zero);
                unavailable++;
                break;
            }
        }

        unavailable.ShouldBeGreaterThan(0);
    }

    private static async Task GoesOn(SessionClient client, long session)
    {
        // The client retries according to `Retry-After`. No manual repair is needed.
        await client.Approve(session, 2);
        (await client.FollowToEnd(session))[^1]["event"]!.GetValue<string>().ShouldBe("session.completed");
        var next = await client.Start("DISK-LATER", "rb-full-disk", "dev-flex");
        await client.FollowTo(next, "approval.requested");
        await client.Cancel(next);
    }

    private static async Task Execute(RunningInstallation installation, string statement)
    {
        await using var connection = new NpgsqlConnection(installation.Dev.Database + ";Pooling=false;Options=-c default_transaction_read_only=off");
        await connection.OpenAsync();
        foreach (var text in (string[])[statement, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name LIKE 'cavra/%'"])
        {
#pragma warning disable CA2100 // Constants of this file.
            await using var command = new NpgsqlCommand(text, connection);
#pragma warning restore CA2100
            await command.ExecuteNonQueryAsync();
        }
    }

    /// <summary>A 256 MiB tmpfs mount.</summary>
    private sealed class SmallDisk : IDisposable
    {
        private readonly string _root = Directory.CreateTempSubdirectory("cavra-disk-").FullName;

        private string Filler => Path.Combine(_root, "filler");

        internal string Folder(string name) => Directory.CreateDirectory(Path.Combine(_root, name)).FullName;

        internal static SmallDisk Mount()
        {
            var disk = new SmallDisk();
            Run("mount", "-t", "tmpfs", "-o", "size=256m,mode=0755", "tmpfs", disk._root).ShouldBe(0);
            return disk;
        }

        internal void Fill()
        {
            var block = new byte[1 << 20];
            using var file = new FileStream(Filler, FileMode.Create, FileAccess.Write, FileShare.None, bufferSize: 0);
            foreach (var size in (int[])[block.Length, 4096])
            {
                try
                {
                    while (true) file.Write(block.AsSpan(0, size));
                }
                catch (IOException)
                {
                    // The disk has no space for another block of this size.
                }
            }
        }

        internal void Free() => File.Delete(Filler);

        // The installation deletes its own files. This removes the mount and any remaining files.
        public void Dispose()
        {
            _ = Run("umount", "--lazy", _root);
            Directory.Delete(_root, recursive: true);
        }

        private static int Run(string program, params string[] arguments)
        {
            using var process = Process.Start(program, arguments);
            process.WaitForExit();
            return process.ExitCode;
        }
    }
}

/// <summary>Marks a test that mounts a small disk, and skips it with a reason if mounting is not permitted.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class SmallDiskFactAttribute : FactAttribute
{
    public SmallDiskFactAttribute()
    {
        if (!Environment.IsPrivilegedProcess)
        {
            Skip = "needs root: it mounts a small disk";
            return;
        }

        using var probe = Process.Start(
            new ProcessStartInfo("unshare", ["--mount", "true"]) { RedirectStandardError = true, UseShellExecute = false }
        )!;
        probe.WaitForExit();
        if (probe.ExitCode != 0) Skip = "root may not mount here (no CAP_SYS_ADMIN)";
    }
}
