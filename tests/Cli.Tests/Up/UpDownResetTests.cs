using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Tests.Up;

[Trait("Tier", "Slow")]
public sealed class UpDownResetTests
{
    [Fact]
    public void EnsurePortIsFree_PortInUse_ThrowsNamingSetting()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;

        var failure = Should.Throw<CliFailureException>(() => PortAvailabilityChecker.EnsurePortIsFree("CAVRA_API_PORT", port));

        failure.Message.ShouldContain($"port {port} is in use");
        failure.Message.ShouldContain("CAVRA_API_PORT=0");
    }

    [Fact]
    public void TryAcquire_LockHeld_ReturnsNullUntilReleased()
    {
        using var cli = new CliTestHarness();
        var data = DataDirectory.FromConfiguredPath(null, cli.Folder);

        using (var held = DataDirectoryLock.TryAcquire(data))
        {
            held.ShouldNotBeNull();
            DataDirectoryLock.TryAcquire(data).ShouldBeNull();
        }
        using var reacquired = DataDirectoryLock.TryAcquire(data);
        reacquired.ShouldNotBeNull();
    }

    [Fact]
    public async Task Down_NothingRunning_PrintsMessage()
    {
        using var cli = new CliTestHarness();
        Directory.CreateDirectory(Path.Combine(cli.Folder, ".cavra"));

        (await cli.RunAsync("down")).ShouldBe(0);

        cli.Out.ShouldContain("nothing is running");
    }

    [Fact]
    public async Task StopOrphans_ReusedProcessIds_StopsNoProcess()
    {
        using var cli = new CliTestHarness();
        var data = DataDirectory.FromConfiguredPath(null, cli.Folder);
        new PidsFile
        {
            Up = Environment.ProcessId,
            Api = Environment.ProcessId,
            Workers = [Environment.ProcessId],
            Postgres = Environment.ProcessId,
        }.Write(data.PidsFilePath);

        // The PID file points to the test process itself. If the cleaner mistook it for the API, a worker or PostgreSQL, it would kill this
        // test.
        PosixProcessHelper.IsRunning(Environment.ProcessId, "Cavra.Actors.ApiHost").ShouldBeFalse();
        await OrphanedProcessCleaner.StopOrphansAsync(cli.CreateContext(), data);

        File.Exists(data.PidsFilePath).ShouldBeFalse();
    }

    [Fact]
    public async Task Reset_Confirmed_DeletesDataAndExternalDatabaseDirectories()
    {
        using var cli = new CliTestHarness { CanPrompt = true, Input = "yes\n" };
        var data = DataDirectory.FromConfiguredPath(null, cli.Folder);
        PrivateFile.WriteAtomically(data.IssuerKeyFile, "key");
        cli.WriteFile("elsewhere/pgdata/PG_VERSION", "15");
        PrivateFile.WriteAtomically(Path.Combine(data.Root, "postgres.location"), Path.Combine(cli.Folder, "elsewhere") + "\n");

        (await cli.RunAsync("reset")).ShouldBe(0, cli.Error);

        Directory.Exists(data.Root).ShouldBeFalse();
        Directory.Exists(Path.Combine(cli.Folder, "elsewhere")).ShouldBeFalse();
    }

    [Theory]
    [InlineData("no\n", true, 1)]
    [InlineData("", true, 1)]
    [InlineData("yes\n", false, 2)]
    public async Task Reset_NotConfirmed_DeletesNothing(string input, bool canPrompt, int exitCode)
    {
        using var cli = new CliTestHarness { CanPrompt = canPrompt, Input = input };
        var data = DataDirectory.FromConfiguredPath(null, cli.Folder);
        PrivateFile.WriteAtomically(data.IssuerKeyFile, "key");

        (await cli.RunAsync("reset")).ShouldBe(exitCode);

        File.Exists(data.IssuerKeyFile).ShouldBeTrue();
    }

    [Fact]
    public async Task Reset_InstanceRunning_Fails()
    {
        using var cli = new CliTestHarness();
        var data = DataDirectory.FromConfiguredPath(null, cli.Folder);
        using var held = DataDirectoryLock.TryAcquire(data);

        (await cli.RunAsync("reset", "--yes")).ShouldBe(1);

        cli.Error.ShouldContain("cavra down");
        Directory.Exists(data.Root).ShouldBeTrue();
    }

    [Fact]
    public async Task Reset_NotADataDirectory_Fails()
    {
        using var cli = new CliTestHarness();
        cli.WriteFile("precious/letter.txt", "dear reader");
        cli.WithVariable("CAVRA_DATA", "precious");

        (await cli.RunAsync("reset", "--yes")).ShouldBe(1);

        File.Exists(Path.Combine(cli.Folder, "precious", "letter.txt")).ShouldBeTrue();
    }

    /// <summary>The user chose a data directory that already contained other files.</summary>
    [Fact]
    public async Task Reset_DirectoryWithUnrelatedFiles_KeepsAndListsThem()
    {
        using var cli = new CliTestHarness().WithVariable("CAVRA_DATA", "project");
        var data = new DataDirectory(Path.Combine(cli.Folder, "project"));
        PrivateFile.WriteAtomically(data.IssuerKeyFile, "key");
        PrivateFile.WriteAtomically(data.GetDevFilePath("api-2"), "{}");
        PrivateFile.WriteAtomically(Path.Combine(data.Root, ".pids.json.17.abc"), "{");
        var letter = cli.WriteFile("project/letters/letter.txt", "dear reader");

        (await cli.RunAsync("reset", "--yes")).ShouldBe(0, cli.Error);

        Directory.GetFileSystemEntries(data.Root).ShouldBe([Path.GetDirectoryName(letter)!]);
        cli.Out.ShouldContain($"kept {Path.GetDirectoryName(letter)}");
    }

    [Fact]
    public async Task Reset_SymlinkedDirectory_DeletesDirectoryAndLink()
    {
        using var cli = new CliTestHarness().WithVariable("CAVRA_DATA", "link");
        PrivateFile.WriteAtomically(Path.Combine(cli.Folder, "real", "keys", "issuer.key"), "key");
        Directory.CreateSymbolicLink(Path.Combine(cli.Folder, "link"), Path.Combine(cli.Folder, "real"));

        (await cli.RunAsync("reset", "--yes")).ShouldBe(0, cli.Error);

        Directory.GetFileSystemEntries(cli.Folder).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("postgres")]
    [InlineData("../elsewhere")]
    public async Task Reset_CopiedDirectory_KeepsOriginalDatabase(string databasePath)
    {
        using var cli = new CliTestHarness();
        var original = Path.Combine(cli.Folder, "original");
        var database = Path.GetFullPath(databasePath, original);
        PrivateFile.WriteAtomically(Path.Combine(original, "keys", "issuer.key"), "key");
        cli.WriteFile(Path.Combine(database, "pgdata", "PG_VERSION"), "15");
        PrivateFile.WriteAtomically(Path.Combine(original, PrivateDatabaseLocation.LocationFileName), database + "\n");
        if (!database.StartsWith(original, StringComparison.Ordinal)) PrivateDatabaseLocation.ClaimOwnership(database, original);
        var copy = Directory.CreateDirectory(Path.Combine(cli.Folder, "copy")).FullName;
        File.Copy(Path.Combine(original, PrivateDatabaseLocation.LocationFileName), Path.Combine(copy, PrivateDatabaseLocation.LocationFileName));

        (await cli.WithVariable("CAVRA_DATA", copy).RunAsync("reset", "--yes")).ShouldBe(0, cli.Error);

        Directory.Exists(copy).ShouldBeFalse();
        Directory.Exists(database).ShouldBeTrue();
        cli.Out.ShouldContain($"kept {database}");
        cli.Out.ShouldContain($"belongs to {original}");

        (await cli.WithVariable("CAVRA_DATA", original).RunAsync("reset", "--yes")).ShouldBe(0, cli.Error);
        Directory.Exists(original).ShouldBeFalse();
        Directory.Exists(database).ShouldBeFalse();
    }

    /// <summary>A copy made while the original was running contains the original's process IDs and URLs.</summary>
    [Fact]
    public async Task Down_CopiedDirectory_LeavesOriginalRunning()
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness();
        var original = new DataDirectory(Path.Combine(cli.Folder, "original"));
        PrivateFile.CreateFolder(original.LogsDirectory);
        PrivateFile.CreateFolder(original.DemoDirectory);
        string[] arguments = ["-c", "exec 2>\"$0\"; read line", Path.Combine(original.LogsDirectory, "api.err"), "Cavra.Actors.ApiHost"];
        using var server = Process.Start(new ProcessStartInfo("/bin/sh", arguments) { RedirectStandardInput = true, UseShellExecute = false })!;
        new PidsFile { Api = server.Id }.Write(original.PidsFilePath);
        CreateDevFile(original, api.Address).Write(original.DevFilePath);
        using (var cp = Process.Start("cp", ["-a", original.Root, Path.Combine(cli.Folder, "copy")])) await cp.WaitForExitAsync();

        (await cli.WithVariable("CAVRA_DATA", "copy").RunAsync("down")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("run", "list")).ShouldBe(1);

        cli.Out.ShouldContain("nothing is running");
        api.Requests.ShouldBeEmpty();
        server.HasExited.ShouldBeFalse();
        using (var mv = Process.Start("mv", [original.Root, Path.Combine(cli.Folder, "moved")])) await mv.WaitForExitAsync();
        (await cli.WithVariable("CAVRA_DATA", "moved").RunAsync("down")).ShouldBe(0, cli.Error);
        await server.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(30));
        cli.Out.ShouldContain("stopped 1 process(es)");
    }

    [Fact]
    public async Task Down_AfterClusterWasKilled_StopsOrphanedSilo()
    {
        using var cli = new CliTestHarness();
        var data = new DataDirectory(Path.Combine(cli.Folder, "cluster"));
        PrivateFile.CreateFolder(data.LogsDirectory);
        string[] arguments = ["-c", "exec 2>\"$0\"; echo started; read line", Path.Combine(data.LogsDirectory, "silo-1.err"), "Cavra.Actors.Silo"];
        using var silo = Process.Start(
            new ProcessStartInfo("/bin/sh", arguments) { UseShellExecute = false, RedirectStandardInput = true, RedirectStandardOutput = true })!;
        await silo.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromSeconds(30));
        new PidsFile { Hosts = [silo.Id] }.Write(data.PidsFilePath);

        (await cli.WithVariable("CAVRA_DATA", data.Root).RunAsync("down")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain($"stopping silo (process {silo.Id})");
        await silo.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(30));
    }

    private static DevFile CreateDevFile(DataDirectory data, string address) => new()
    {
        Api = address,
        Agent = address,
        Console = address,
        AgentCa = data.WorkerCaCertificateFile,
        Jwks = data.JwksFile,
        DataDir = data.Root,
        Database = "",
        Logs = data.LogsDirectory,
        Pids = data.PidsFilePath,
        Tokens = new[] { "viewer", "admin" }.ToImmutableSortedDictionary(n => n, n => "token-" + n),
    };
}
