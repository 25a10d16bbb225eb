using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Docker;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Compose;

/// <summary>A server under <c>team</c>, and a prod host with Docker, which is also in the inventory as <c>signed</c> with certificates.</summary>
public sealed class ComposeFixture : IAsyncLifetime
{
    internal const string Folder = "/home/deploy/shop";
    internal static readonly Poller RunPoller = new(TimeSpan.FromMinutes(3), TimeSpan.FromMilliseconds(200));

    private readonly List<long> _runs = [];
    private DockerHost? _host;
    private string _ticket = "";

    internal static string? SkipReason { get; } =
        new SshHostsFactAttribute().Skip ?? (DockerHost.IsInstalled ? null : "needs Docker, which ./cavra test --slow unpacks");

    internal RunningInstallation Installation { get; private set; } = null!;

    internal RetryingSessionClient Client { get; private set; } = null!;

    /// <summary>Whether Compose resolves tags when asked to, which version 2.26 does not.</summary>
    internal bool ReportsDigests { get; private set; }

    /// <summary>Whether Compose knows its version, on which its treatment of dependents depends. conda-forge's version 5 says <c>dev</c>.</summary>
    internal bool ReportsVersion { get; private set; }

    public async ValueTask InitializeAsync()
    {
        if (SkipReason is not null)
            return;
        var settings = new Dictionary<string, string> { ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath };
        Installation = await RunningInstallation.StartAsync(workerCount: 1, settings, "--policy", "team");
        Client = new(Installation);
        var authority = (await RunCliAsync("host", "ca")).Split('\n').First(line => line.Contains(" AAAA", StringComparison.Ordinal));
        _host = await DockerHost.StartAsync(authority.Trim());
        await _host.AddToAsync(Installation);
        await RunCliAsync("host", "add", $"signed={_host.Address}", "--user", "deploy", "--env", "prod", "--yes", "--port", "2222", "--certificate");
        await _host.RunAsync($"mkdir {Folder}; /opt/release shop:1 1; /opt/release shop:2 2; /opt/release shop:3 3 unhealthy");
        var resolved = await RunAsync("echo 'services: {a: {image: 127.0.0.1:5000/shop:1}}' | docker compose -f - config --resolve-image-digests");
        ReportsDigests = resolved.Contains("@sha256:", StringComparison.Ordinal);
        ReportsVersion = await RunAsync("docker compose version --short") != "dev";
    }

    public async ValueTask DisposeAsync()
    {
        Client?.Dispose();
        await (Installation?.DisposeAsync() ?? default);
        await (_host?.DisposeAsync() ?? default);
    }

    /// <summary>Removes what earlier tests have left, and writes the project's file.</summary>
    internal async Task ResetAsync(string project)
    {
        foreach (var run in _runs)
            await Client.CancelSessionAsync(run);
        _runs.Clear();
        _ticket = $"T-{Guid.NewGuid():N}";
        await RunAsync($"""
            sudo kill -CONT $(cat /run/registry.pid)
            docker ps -aq | xargs -r docker rm -f; docker system prune -af --volumes; sudo find . -mindepth 1 -delete
            cat >compose.yaml <<'PROJECT'
            {project}
            PROJECT
            """);
    }

    /// <summary>Runs a script in the project's folder, without Cavra.</summary>
    internal Task<string> RunAsync(string script) => _host!.RunAsync($"cd {Folder}\n{script}");

    internal Task<string> RunCliAsync(params string[] arguments) =>
        SystemTestCliRunner.RunSuccessfulCommandAsync(Installation, Installation.Data.Root, arguments);

    /// <summary>Submits each line as a command of one queue.</summary>
    internal async Task<long> SubmitAsync(string lines, bool asksForDiff = false, string timeout = "5m", string? rollback = null)
    {
        var commands = lines.Split('\n').Select(line =>
            new JsonObject { ["command"] = line, ["hosts"] = new JsonArray(DockerHost.Name), ["cwd"] = Folder, ["timeout"] = timeout });
        var body = commands.First();
        body["then"] = new JsonArray([.. commands.Skip(1)]);
        body["ticket_id"] = _ticket;
        if (rollback is not null)
            body["rollback"] = rollback;
        if (asksForDiff)
            body["diff"] = true;
        using var response = await Client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/commands", body);
        return Track(await response.Content.ReadAsStringAsync());
    }

    internal async Task<long> UndoAsync(long run) => Track(await RunCliAsync("run", "undo", $"{run}", "-o", "json"));

    /// <summary>Waits until the run ends or needs a person, checks its state, and returns all that its requester can read.</summary>
    internal async Task<string> WaitForAsync(long run, string state)
    {
        var actual = (await Client.WaitUntilSettledAsync(run))["state"]!.ToString();
        var report = await RunCliAsync("run", "show", $"{run}") + await RunCliAsync("run", "logs", $"{run}");
        TestContext.Current.TestOutputHelper!.WriteLine(report);
        actual.ShouldBe(state);
        return report;
    }

    /// <summary>Approves one request, after which the run must reach the state.</summary>
    internal async Task<string> ApproveAsync(long run, string state)
    {
        await ApproveWithoutWaitingAsync(run);
        return await WaitForAsync(run, state);
    }

    internal async Task ApproveWithoutWaitingAsync(long run)
    {
        // Only an unexpected state is worth the cost of a report.
        if ((await Client.WaitUntilSettledAsync(run))["state"]!.ToString() != "waiting_for_approval")
            await WaitForAsync(run, "waiting_for_approval");
        await Client.ApprovePendingRequestAsync(await Client.GetSessionAsync(run));
    }

    private long Track(string response)
    {
        _runs.Add(JsonNode.Parse(response)!["session_id"].ShouldNotBeNull(response).GetValue<long>());
        return _runs[^1];
    }
}
