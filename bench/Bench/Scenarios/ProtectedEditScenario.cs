using System.Diagnostics;
using System.Net.Http.Json;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>protected-edit</c> scenario: times an approved edit on 100 hosts that is previewed and saved, and one that declines both. One SSH
/// server simulates the hosts, each with a separate address, user and file.
/// </summary>
internal sealed class ProtectedEditScenario : IScenario
{
    private const int HostCount = 100;
    private const int Rounds = 4;
    private const double MaxRatio = 3;
    private const string Machine = "fleet";
    private const string ProtectedRunbook = "rb-protected";
    private const string UnprotectedRunbook = "rb-unprotected";
    private const string Edit = "command: sed -i 1y/12/21/ app.conf";

    // Runs in the SSH server's root directory.
    private const string CreateUsers = """
        install -m 644 home/deploy/.ssh/authorized_keys etc/ssh/site_keys
        for number in $(seq "$1"); do
          id=$((59300 + number))
          echo "site$number:*:$id:$id::/home/site$number:/bin/bash" >>etc/passwd
          echo "site$number:x:$id:" >>etc/group
          mkdir -m 755 "home/site$number"
          { seq 500; echo "site $number"; } >"home/site$number/app.conf"
          chown -R "$id:$id" "home/site$number"
        done
        """;

    private static readonly TimeSpan RunTimeout = TimeSpan.FromMinutes(5);

    public string Name => "protected-edit";

    public string? MissingPrerequisite => BenchPrerequisites.MissingForSshHosts;

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        const string SshdConfig = "LogLevel ERROR\nAllowUsers site*\nAuthorizedKeysFile .ssh/authorized_keys /etc/ssh/site_keys";
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions(Machine) { ExtraSshdConfig = SshdConfig });
        await SetupProgramRunner.RunAsync(hosts[Machine].Root, "sh", "-ec", CreateUsers, "sh", $"{HostCount}");
        await using var installation = await BenchInstallation.StartAsync(noop: false, samples: false);
        await AddHostsAsync(installation, hosts, cancellationToken);
        const string Header = "environments: [dev]\nhosts: role=site\nrollout: {at_once: 20}\n";
        await BenchInstallation.PutRunbookAsync(installation, ProtectedRunbook, $"{Header}steps: [{{{Edit}}}]\n");
        await BenchInstallation.PutRunbookAsync(
            installation, UnprotectedRunbook, $"{Header}steps: [{{{Edit}, preview: none, irreversible: true}}]\n");
        await BenchInstallation.WaitForWorkersAsync(installation, 1);

        // The first round compiles the code. The order alternates, so that a change in the machine's speed affects both edits.
        var seconds = new Dictionary<string, double> { [ProtectedRunbook] = 0, [UnprotectedRunbook] = 0 };
        for (var round = 0; round <= Rounds; round++)
        {
            string[] order = round % 2 == 0 ? [ProtectedRunbook, UnprotectedRunbook] : [UnprotectedRunbook, ProtectedRunbook];
            foreach (var (index, runbook) in order.Index())
            {
                var elapsed = await MeasureRunAsync(installation, runbook, cancellationToken);
                CheckFiles(hosts[Machine].Root, firstLine: index == 0 ? "2" : "1");
                if (round > 0)
                    seconds[runbook] += elapsed.TotalSeconds / Rounds;
            }
        }

        var ratio = seconds[ProtectedRunbook] / seconds[UnprotectedRunbook];
        context.AddMeasurement(Name, $"an unprotected edit on {HostCount} hosts", seconds[UnprotectedRunbook], "s");
        context.AddMeasurement(Name, $"a previewed and saved edit on {HostCount} hosts", seconds[ProtectedRunbook], "s");
        context.AddMeasurement(Name, "time over the unprotected edit", ratio, "x", $"<= {MaxRatio}", ratio <= MaxRatio);
    }

    private static async Task AddHostsAsync(RunningInstallation installation, SshHostFixture hosts, CancellationToken cancellationToken)
    {
        using var admin = installation.CreateClient("admin");
        using var key = new ByteArrayContent(await File.ReadAllBytesAsync(hosts.KeyFile, cancellationToken));
        key.Headers.ContentType = new("application/octet-stream");
        using var stored = await admin.PutAsync(new Uri("/api/v1/credentials/cred-key?scope=dev", UriKind.Relative), key, cancellationToken);
        stored.EnsureSuccessStatusCode();
        string[] hostKeys = [hosts[Machine].HostKey];
        var inventory = (await hosts.AddAddressesAsync(Machine, HostCount)).Select((address, index) => new
        {
            name = $"site-{index + 1:000}",
            address,
            user = $"site{index + 1}",
            environment = "dev",
            labels = new { role = "site" },
            key_credential = "cred-key",
            host_keys = hostKeys,
        });
        using var file = new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(inventory));
        file.Headers.ContentType = new("application/octet-stream");
        using var added = await admin.PostAsync(new Uri("/api/v1/hosts/import?source=bench", UriKind.Relative), file, cancellationToken);
        await ReadReplyAsync(added, cancellationToken);
    }

    /// <summary>Measures from the request to the end of the run, with an immediate approval.</summary>
    private static async Task<TimeSpan> MeasureRunAsync(RunningInstallation installation, string runbook, CancellationToken cancellationToken)
    {
        using var client = installation.CreateClient();
        using var approver = installation.CreateClient("approver");
        var clock = Stopwatch.StartNew();
        var request = new { ticket_id = $"B-{Guid.NewGuid():N}", runbook_id = runbook, environment = "dev", validation_mode = "per_step" };
        using var started = await client.PostAsJsonAsync("/api/v1/executions", request, cancellationToken);
        var path = $"/api/v1/executions/{(await ReadReplyAsync(started, cancellationToken)).GetProperty("session_id")}";
        await WaitForEventAsync(client, path, "approval.requested", cancellationToken);
        using var voted = await approver.PostAsJsonAsync($"{path}/approve", new { step_number = 1, approved = true }, cancellationToken);
        await ReadReplyAsync(voted, cancellationToken);
        await WaitForEventAsync(client, path, "session.completed", cancellationToken);
        var elapsed = clock.Elapsed;

        var run = await client.GetFromJsonAsync<JsonElement>(path, cancellationToken);
        var isSaved = Has(run, "undoable_until", JsonValueKind.String);
        var isBound = run.GetProperty("steps")[0].TryGetProperty("inspection", out var preview) && preview.ValueKind == JsonValueKind.Object
            && !Has(preview, "is_estimate", JsonValueKind.True) && !Has(preview, "is_unbound", JsonValueKind.True);
        if (isSaved != (runbook == ProtectedRunbook) || isBound != isSaved)
            throw new InvalidOperationException($"{runbook} has the wrong protection: bound to its preview: {isBound}, saved: {isSaved}");
        return elapsed;

        static bool Has(JsonElement element, string name, JsonValueKind kind) =>
            element.TryGetProperty(name, out var value) && value.ValueKind == kind;
    }

    private static async Task WaitForEventAsync(HttpClient client, string path, string type, CancellationToken cancellationToken)
    {
        var clock = Stopwatch.StartNew();
        var since = 0L;
        while (clock.Elapsed < RunTimeout)
        {
            var page = await client.GetFromJsonAsync<JsonElement>($"{path}/events?since={since}&limit=1000&wait=25", cancellationToken);
            var types = page.GetProperty("events").EnumerateArray().Select(item => item.GetProperty("event").GetString()).ToList();
            if (types.Contains(type))
                return;
            if (page.GetProperty("end").GetBoolean() || types.Contains("session.paused"))
                break;
            since = page.GetProperty("next").GetInt64();
        }

        var run = await client.GetFromJsonAsync<JsonElement>($"{path}?view=brief", cancellationToken);
        throw new InvalidOperationException($"the run did not reach {type}: {run}");
    }

    private static async Task<JsonElement> ReadReplyAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        var body = await response.Content.ReadFromJsonAsync<JsonElement>(cancellationToken);
        return response.IsSuccessStatusCode ? body : throw new InvalidOperationException($"{response.RequestMessage?.RequestUri}: {body}");
    }

    private static void CheckFiles(string root, string firstLine)
    {
        var edited = Enumerable.Range(1, HostCount).Count(number => File.ReadLines($"{root}/home/site{number}/app.conf").First() == firstLine);
        if (edited != HostCount)
            throw new InvalidOperationException($"the run edited {edited} of {HostCount} files");
    }
}
