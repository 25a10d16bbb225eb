using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;
using Npgsql;

namespace Cavra.Actors.SystemTests.Callers;

/// <summary>
/// A server under the <c>team</c> preset, with one host and one PostgreSQL database in prod. The inventory lists both once per door, so that
/// the doors do not wait for each other's locks.
/// </summary>
public sealed class DoorFixture : IAsyncLifetime
{
    private const string Machine = "machine";

    private SshHostFixture? _hosts;
    private NpgsqlDataSource? _superuser;

    internal static string? SkipReason { get; } = new SshHostsFactAttribute().Skip;

    internal RunningInstallation Installation { get; private set; } = null!;

    internal RetryingSessionClient Client { get; private set; } = null!;

    internal bool CanRunProd { get; private set; }

    public async ValueTask InitializeAsync()
    {
        if (SkipReason is not null)
            return;
        _hosts = await SshHostFixture.StartAsync(new SshHostOptions(Machine)
        {
            Sudoers = "Defaults !fqdn\ndeploy ALL=(ALL) NOPASSWD: ALL",
            ExtraSshdConfig = "MaxStartups 100\nLogLevel ERROR",
        });
        var settings = new Dictionary<string, string>
        {
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
            ["CAVRA_API__RATE_LIMIT"] = "100000",
            ["CAVRA_API__BURST"] = "100000",
            ["CAVRA_SANDBOX__NETWORK_ALLOW"] = "127.0.0.1",
            ["CAVRA_WORKER__MAX_CONCURRENCY"] = "16",
        };
        Installation = await RunningInstallation.StartAsync(workerCount: 1, settings, "--policy", "team");
        Client = new(Installation);
        var worker = await DoorCall.Poller.ReadUntilAsync(
            () => Client.GetWorkerAsync("local-1"), found => found["sandbox"]?.AsArray().Count > 0);
        CanRunProd = worker["sandbox"]!.AsArray().Any(profile => (string?)profile == "prod-standard");
        await RunCliAsync("policy", "preset", "team");
        var names = Enum.GetValues<Door>().Select(door => $"{GetHost(door)}={_hosts[Machine].Address}");
        await RunCliAsync(["host", "add", "--user", "deploy", "--env", "prod", "--yes", "--key-file", _hosts.KeyFile, .. names]);
        await AddDatabasesAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_superuser is not null)
        {
            await _superuser.DisposeAsync();
            await TryRunCliAsync("demo", "db", "--remove");
        }

        Client?.Dispose();
        await (Installation?.DisposeAsync() ?? default);
        await (_hosts?.DisposeAsync() ?? default);
    }

    internal static string GetHost(Door door) => $"host-{door}".ToLowerInvariant();

    internal static string GetDatabase(Door door) => $"db-{door}".ToLowerInvariant();

    /// <summary>Runs a script on the host without Cavra.</summary>
    internal async Task<string> RunOnHostAsync(string script)
    {
        var result = await _hosts!.RunCommandAsync(Machine, "set -e; " + script);
        result.ExitCode.ShouldBe(0, result.Error);
        return result.Output.Trim();
    }

    /// <summary>Asks PostgreSQL directly, as its superuser.</summary>
    internal async Task<string?> QueryAsync(string sql)
    {
        await using var command = _superuser!.CreateCommand(sql);
        return (await command.ExecuteScalarAsync())?.ToString();
    }

    internal Task<string> RunCliAsync(params string[] arguments) =>
        SystemTestCliRunner.RunSuccessfulCommandAsync(Installation, Installation.Data.Root, arguments);

    internal Task<(int Code, string Output)> TryRunCliAsync(params string[] arguments) =>
        SystemTestCliRunner.RunCommandAsync(Installation, Installation.Data.Root, arguments);

    private async Task AddDatabasesAsync()
    {
        await RunCliAsync("demo", "db");
        var server = new FileInfo(Installation.Data.DemoDatabaseLink).LinkTarget!;
        var port = (await File.ReadAllLinesAsync(Path.Combine(server, "postmaster.pid")))[3];
        _superuser = NpgsqlDataSource.Create($"Host={server};Port={port};Username=postgres;Database=shop;Maximum Pool Size=2");
        await QueryAsync("CREATE ROLE reader LOGIN PASSWORD 'correct-horse'; CREATE ROLE writer LOGIN PASSWORD 'correct-horse'");
        await File.WriteAllTextAsync(Path.Combine(Installation.Data.Root, "password"), "correct-horse\n");
        foreach (var door in Enum.GetValues<Door>().Except([Door.Wrap, Door.TypedFolder, Door.RunbookFolder]))
        {
            await RunCliAsync(
                "db", "add", GetDatabase(door), "--url", $"postgresql://127.0.0.1:{port}/shop", "--env", "prod", "--allow-previews",
                "--read-user", "reader", "--write-user", "writer", "--read-password-file", "password", "--write-password-file", "password");
        }
    }
}
