using System.Text.Json.Nodes;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Clouds;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.SystemTests.Clouds;

/// <summary>An installation with the team preset, a worker that has the real tools, MinIO as <c>aws-prod</c>, and moto.</summary>
public sealed class CloudInstallationFixture : IAsyncLifetime
{
    public const string Name = "clouds";

    internal static readonly Poller Poller = new(TimeSpan.FromMinutes(3), TimeSpan.FromMilliseconds(100));

    private RunningInstallation? _installation;

    internal RunningInstallation Installation => _installation!;

    internal RetryingSessionClient Client { get; private set; } = null!;

    internal NotificationProviderStandIn Webhook { get; private set; } = null!;

    internal CloudServer Minio { get; } = new();

    internal CloudServer Moto { get; } = new();

    public async ValueTask InitializeAsync()
    {
        if (CloudTools.Missing is not null)
            return;

        var servers = Task.WhenAll(Minio.StartMinioAsync(), Moto.StartMotoAsync());
        var folder = Directory.CreateTempSubdirectory("cavra-").FullName;
        var policy = TeamPolicyText.Narrow(
            "preset: team\nsettings: {runbook_failures: as_written, standing_approvals: offer, read_grants: offer, read_grant_scope: ticket}\n");
        Webhook = await NotificationProviderStandIn.StartAsync();
        await File.WriteAllTextAsync(Path.Combine(folder, "policy.yaml"), policy);
        await File.WriteAllTextAsync(Path.Combine(folder, "read.key"), CloudServer.ReadKey);
        await File.WriteAllTextAsync(Path.Combine(folder, "write.key"), CloudServer.WriteKey);
        _installation = await RunningInstallation.StartAsync(folder, 1, 0, new Dictionary<string, string>
        {
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
            ["CAVRA_POLICY__DATA"] = Path.Combine(folder, "policy.yaml"),
            ["CAVRA_API__RATE_LIMIT"] = "100000",
            ["CAVRA_API__BURST"] = "100000",
            ["CAVRA_SANDBOX__NETWORK_ALLOW"] = "127.0.0.1",
            ["CAVRA_CONNECTORS__ALLOW_PRIVATE"] = Webhook.Target,
            ["CAVRA_CONNECTORS__HOOK__TYPE"] = "webhook",
            ["CAVRA_CONNECTORS__HOOK__URL"] = Webhook.Address + "/hook",
            ["CAVRA_VAULT__AWS_STS_ENDPOINT"] = Moto.Url,
            ["AWS_ACCESS_KEY_ID"] = "invented-worker",
            ["AWS_SECRET_ACCESS_KEY"] = "invented-worker-secret",
            ["AWS_EC2_METADATA_DISABLED"] = "true",
        });
        Installation.WorkerWrapper = [CloudTools.Wrapper];
        Installation.StartWorker(DataDirectory.GetLocalWorkerId(1));
        Client = new(Installation);
        await servers;
        await AddCloudAsync("aws-prod", Minio, "--read-key-file", "read.key", "--write-key-file", "write.key");
        File.Delete(Path.Combine(folder, "read.key"));
        File.Delete(Path.Combine(folder, "write.key"));
    }

    public async ValueTask DisposeAsync()
    {
        if (_installation is not null)
        {
            Client.Dispose();
            await _installation.DisposeAsync();
            await Webhook.DisposeAsync();
        }

        await Minio.DisposeAsync();
        await Moto.DisposeAsync();
    }

    internal Task<string> AddCloudAsync(string name, CloudServer server, params string[] options) => RunAsync(
    [
        "cloud", "add", name, "--provider", "aws", "--env", "prod", "--program", "aws", "--program", "tofu", "--memory-gib", "4",
        "--var", $"AWS_ENDPOINT_URL={server.Url}", "--var", "AWS_REGION=us-east-1", "--var", "XDG_DATA_DIRS=/usr/local/src", .. options,
    ]);

    internal Task<(int Code, string Output)> TryRunAsync(params string[] arguments) =>
        SystemTestCliRunner.RunCommandAsync(Installation, Installation.Data.Root, arguments).WaitAsync(TimeSpan.FromMinutes(3));

    internal async Task<string> RunAsync(params string[] arguments)
    {
        var (code, output) = await TryRunAsync(arguments);
        code.ShouldBe(0, output);
        return output;
    }

    internal async Task<string> RunFailingAsync(params string[] arguments)
    {
        var (code, output) = await TryRunAsync(arguments);
        code.ShouldNotBe(0, output);
        return output;
    }

    /// <summary>Submits a typed command, and returns its run once that waits for approval.</summary>
    internal async Task<long> RequestAsync(string cloud, params string[] arguments)
    {
        var answer = await RunAsync(["do", cloud, "--detach", "--json", .. arguments]);
        var run = (long)JsonNode.Parse(answer[answer.IndexOf('{', StringComparison.Ordinal)..])!["session_id"]!;
        await ExpectStateAsync(run, "waiting_for_approval");
        return run;
    }

    /// <summary>Returns what an approver reads, as one line.</summary>
    internal async Task<string> ReadRequestAsync(long run) => (await RunAsync("approvals", $"{run}")).ReplaceLineEndings(" ");

    internal async Task<JsonNode> ExpectStateAsync(long run, string state)
    {
        var view = await Client.WaitUntilSettledAsync(run);
        if ((string?)view["state"] != state)
            Assert.Fail($"expected {state}:\n{await RunAsync("run", "show", $"{run}")}\n{(await TryRunAsync("run", "logs", $"{run}")).Output}");
        return view;
    }

    /// <summary>Gives the pending request every vote that it needs, and expects the run's next state.</summary>
    internal async Task<JsonNode> ApproveAsync(long run, string nextState = "completed")
    {
        await Client.ApprovePendingRequestAsync(await ExpectStateAsync(run, "waiting_for_approval"));
        return await ExpectStateAsync(run, nextState);
    }

    /// <summary>Creates a directory with the given files. Scripts are executable.</summary>
    internal string CreateFolder(params (string Path, string Text)[] files)
    {
        var folder = Path.Combine(Installation.Data.Root, Guid.NewGuid().ToString("N"), "ops");
        foreach (var (name, text) in files)
        {
            var path = Path.Combine(folder, name);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, text);
            if (text.StartsWith("#!", StringComparison.Ordinal))
                File.SetUnixFileMode(path, File.GetUnixFileMode(path) | UnixFileMode.UserExecute);
        }

        return folder;
    }
}

[CollectionDefinition(CloudInstallationFixture.Name)]
public sealed class CloudCollection : ICollectionFixture<CloudInstallationFixture>;
