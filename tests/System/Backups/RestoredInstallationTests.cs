using System.Text.Json.Nodes;
using Cavra.Actors.Cli;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.SystemTests.Backups;

public sealed class RestoredInstallationTests : IDisposable
{
    private const string Runbook = "runbook_id: rb-read\ntitle: Read\nowner: sre\nenvironments: [dev]\nsteps: [{name: Read, command: [uname]}]\n";

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-restored-").FullName;
    private readonly ConnectProxyStandIn _proxy = new();

    public void Dispose()
    {
        _proxy.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>The worker is on another machine behind a proxy, so its journal still has the run that the restore has lost.</summary>
    [Fact]
    public async Task Restore_JoinedWorkerRanMoreRuns_RecordsRestoreWarnsAndAcceptsNewRuns()
    {
        var settings = new Dictionary<string, string> { ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath };
        settings["CAVRA_AGENT_TLS__NAMES"] = "cavra.test";
        await using var installation = await RunningInstallation.StartAsync(workerCount: 0, settings);
        using var client = new RetryingSessionClient(installation);
        await client.PutRunbookAsync("rb-read", Runbook);
        await JoinWorkerAsync(installation);
        await client.PutRunbookAsync("rb-ask", Runbook.Replace("rb-read", "rb-ask", StringComparison.Ordinal)
            .Replace("[uname]", "[uname], critical: true", StringComparison.Ordinal));
        var revived = await client.StartSessionAsync("INC-0", "rb-ask", "dev-flex");
        await client.WaitForEventAsync(revived, "approval.requested");
        var kept = await AddAccountAsync(installation, "deployer");
        var leaked = await AddAccountAsync(installation, "leaked");
        (await SystemTestCliRunner.RunCommandAsync(installation, _folder, "restore", "--finish")).Output.ShouldContain("instance_running");
        await RunCliAsync(installation, "backup", "backup");
        await RunCliAsync(installation, "account", "token", "revoke", "leaked", leaked.Id);
        (await RunCliAsync(installation, "approve", $"{revived}")).ShouldNotContain("restored");
        await client.WaitForEndAsync(revived);
        var lost = await client.StartSessionAsync("INC-1", "rb-read", "dev-flex");
        await client.WaitForEndAsync(lost);
        RunningInstallation.SendSignal(installation.ApiProcess, "TERM");
        await installation.ApiProcess.WaitForExitAsync(TestContext.Current.CancellationToken);

        File.Copy(Path.Combine(installation.Data.AnchorsDirectory, "anchor.log"), Path.Combine(_folder, "copied.log"));
        (await RunCliAsync(installation, "restore", "backup", "--replace")).ShouldMention($"{leaked.Id} ... deployer ... remote ... INC-0");
        await installation.StartApiAsync();
        (await GetCallerAsync(installation, kept.Value)).ShouldMention("restore_unconfirmed");
        (await RunCliAsync(installation, "restore", "--confirm")).ShouldMention($"{leaked.Id} ... Confirmed");
        (await GetCallerAsync(installation, kept.Value)).ShouldMention("account:deployer");
        (await GetCallerAsync(installation, leaked.Value)).ShouldMention($"{leaked.Id} ... revoked");
        var next = await client.StartSessionAsync("INC-2", "rb-read", "dev-flex");

        var events = (await client.WaitForEndAsync(next)).ConvertAll(item => item["event"]!.GetValue<string>());
        events.ShouldNotContain("session.assignment_failed");
        events[^1].ShouldBe("session.completed");
        next.ShouldBeGreaterThan(lost);
        (await RunCliAsync(installation, "approvals", $"{revived}")).ShouldMention("warning ... restored");
        (await RunCliAsync(installation, "approve", $"{revived}")).ShouldMention("warning ... restored");

        // A chain that is shorter than a checkpoint from the last ten seconds is put down to the servers' clocks, so the run must end first.
        // It pauses if it returns to the worker whose journal says that its step has already started.
        var settled = await client.ReadEventsUntilAsync(revived, item => $"{item["event"]}" == "session.paused");
        if ($"{settled[^1]["event"]}" == "session.paused")
            await client.CancelSessionAsync(revived);
        await client.WaitForEndAsync(revived);
        await AssertRestoreIsExplainedAsync(installation, $"{revived}");
    }

    private async Task AssertRestoreIsExplainedAsync(RunningInstallation installation, string run)
    {
        await RunCliAsync(installation, "evidence", "get", run, "-o", "run.zip");
        var anchors = Path.Combine(installation.Data.AnchorsDirectory, "anchor.log");
        (await RunCliAsync(installation, "evidence", "verify", "run.zip", "--anchor", anchors)).ShouldMention("records a restore ... intact");
        var copied = await SystemTestCliRunner.RunCommandAsync(installation, _folder, "evidence", "verify", "run.zip", "--anchor", "copied.log");
        copied.Output.ReplaceLineEndings(" ").ShouldMention("warning ... restored from a backup ... TAMPERED");
        using var auditor = installation.CreateClient("auditor");
        var audit = JsonNode.Parse(await auditor.GetStringAsync(new Uri("/api/v1/audit?limit=200", UriKind.Relative)))!["items"]!.AsArray();
        audit.Select(entry => entry!["action"]!.GetValue<string>()).Where(action => action.StartsWith("installation.", StringComparison.Ordinal))
            .ShouldBe(["installation.restore_confirmed", "installation.restore_signed", "installation.restore"], ignoreOrder: true);
    }

    private static async Task<string> GetCallerAsync(RunningInstallation installation, string token)
    {
        using var http = installation.CreateClient("viewer");
        http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        using var response = await http.GetAsync(new Uri("/api/v1/me", UriKind.Relative));
        return await response.Content.ReadAsStringAsync();
    }

    private async Task<(string Id, string Value)> AddAccountAsync(RunningInstallation installation, string name)
    {
        await RunCliAsync(installation, "account", "add", name);
        using var admin = installation.CreateClient("admin");
        using var response = await admin.PostAsync(new Uri($"/api/v1/accounts/{name}/tokens", UriKind.Relative), null);
        var created = JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
        return (created["id"]!.GetValue<string>(), created["secret"]!.GetValue<string>());
    }

    private async Task JoinWorkerAsync(RunningInstallation installation)
    {
        // Only the proxy can resolve this name.
        var url = $"https://cavra.test:{new Uri(installation.Dev.Agent).Port}";
        var output = await RunCliAsync(installation, "worker", "token", "remote", "--env", "dev", "--tenant", "demo", "--worker-url", url, "-o", "json");
        var token = JsonNode.Parse(output[output.IndexOf('{', StringComparison.Ordinal)..(output.IndexOf('}', StringComparison.Ordinal) + 1)])!;
        await File.WriteAllTextAsync(Path.Combine(_folder, "token"), token["token"]!.GetValue<string>());

        using var errors = new StringWriter(CultureInfo.InvariantCulture);
        var context = new CliContext
        {
            Out = TextWriter.Null,
            Error = errors,
            In = TextReader.Null,
            GetVariable = name => name == "HTTPS_PROXY" ? _proxy.Url : null,
            CurrentDirectory = _folder,
        };
        (await CliApplication.RunAsync(["worker", "join", "--token-file", "token", "--out", "worker"], context)).ShouldBe(0, errors.ToString());

        var files = Directory.GetFiles(Path.Combine(_folder, "worker"));
        files.Select(Path.GetFileName).ShouldBe(["ca.crt", "worker.crt", "worker.env", "worker.key"], ignoreOrder: true);
        File.GetUnixFileMode(Path.Combine(_folder, "worker/worker.key")).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
        var settings = File.ReadLines(Path.Combine(_folder, "worker/worker.env")).Where(line => line[0] != '#')
            .Select(line => line["CAVRA_WORKER__".Length..].Split('=', 2))
            .ToDictionary(setting => setting[0].ToLowerInvariant(), setting => setting[1].Trim('\''));
        // Each setting has an option of the same name, except the proxy, which can contain a password.
        settings.Remove("proxy", out var proxy).ShouldBeTrue();
        settings["config"] = Path.Combine(_folder, "worker.json");
        await File.WriteAllTextAsync(settings["config"], new JsonObject { ["Worker:Proxy"] = proxy }.ToJsonString());
        installation.StartWorker("remote", [.. settings.SelectMany(setting => new[] { "--" + setting.Key, setting.Value })]);
    }

    private async Task<string> RunCliAsync(RunningInstallation installation, params string[] arguments) =>
        (await SystemTestCliRunner.RunSuccessfulCommandAsync(installation, _folder, arguments)).ReplaceLineEndings(" ");
}
