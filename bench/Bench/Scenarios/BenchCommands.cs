using System.Diagnostics;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>Adds a host to an installation, and runs and times the CLI and <c>ssh</c> for the scenarios that use it.</summary>
internal static class BenchCommands
{
    internal const string HostName = "web-1";
    private const string CredentialName = "cred-bench-ssh";

    internal static (ProcessStartInfo Cavra, ProcessStartInfo Ssh) CreateCommands(
        string program, RunningInstallation installation, SshHostFixture hosts) =>
        (CreateCliStartInfo(program, installation, "operator", "do", "--hosts", HostName, "--", "uname"),
            new ProcessStartInfo("ssh", ["-F", hosts.SshConfigPath, HostName, "uname"]));

    internal static async Task<int> CountLoginsAsync(SshHostFixture hosts, CancellationToken cancellationToken) =>
        (await File.ReadAllLinesAsync(Path.Combine(hosts[HostName].Root, "var/log/auth.log"), cancellationToken))
            .Count(line => line.Contains("Accepted publickey", StringComparison.Ordinal));

    internal static async Task<(CommandTimes Cavra, CommandTimes Ssh)> CompareAsync(
        ProcessStartInfo cavra, ProcessStartInfo ssh, int iterations, CancellationToken cancellationToken)
    {
        var (cavraTimes, sshTimes) = (new CommandTimes(), new CommandTimes());
        for (var n = 0; n < iterations; n++)
        {
            await MeasureAsync(cavra, cavraTimes, cancellationToken);
            await MeasureAsync(ssh, sshTimes, cancellationToken);
        }

        return (cavraTimes, sshTimes);
    }

    internal static async Task AddHostAsync(
        string program, RunningInstallation installation, SshHostFixture hosts, CancellationToken cancellationToken)
    {
        using var admin = installation.CreateClient("admin");
        using var key = new ByteArrayContent(await File.ReadAllBytesAsync(hosts.KeyFile, cancellationToken));
        key.Headers.ContentType = new("application/octet-stream");
        using var stored = await admin.PutAsync(new Uri($"/api/v1/credentials/{CredentialName}?scope=dev", UriKind.Relative), key, cancellationToken);
        stored.EnsureSuccessStatusCode();
        var host = hosts[HostName];
        await RunProgramAsync(
            CreateCliStartInfo(
                program, installation, "admin", "host", "add", HostName, "--address", host.Address, "--user", host.User, "--env", "dev",
                "--key", CredentialName, "--host-key", host.HostKey),
            cancellationToken);
    }

    internal static ProcessStartInfo CreateCliStartInfo(string program, RunningInstallation installation, string role, params string[] arguments) =>
        new(program, arguments) { Environment = { ["CAVRA_API"] = installation.Dev.Api, ["CAVRA_TOKEN"] = installation.Dev.Tokens[role] } };

    private static async Task MeasureAsync(ProcessStartInfo startInfo, CommandTimes times, CancellationToken cancellationToken)
    {
        var (output, firstByte, exit) = await RunProgramAsync(startInfo, cancellationToken);
        if (output != "Linux\n") throw new InvalidOperationException($"{startInfo.FileName} printed '{output}' instead of 'Linux'");
        times.FirstByte.Add([firstByte.TotalMilliseconds]);
        times.Exit.Add([exit.TotalMilliseconds]);
    }

    internal static async Task<(string Output, TimeSpan FirstByte, TimeSpan Exit)> RunProgramAsync(
        ProcessStartInfo startInfo, CancellationToken cancellationToken)
    {
        (startInfo.RedirectStandardInput, startInfo.RedirectStandardOutput, startInfo.RedirectStandardError) = (true, true, true);
        var clock = Stopwatch.StartNew();
        using var process = Process.Start(startInfo)!;
        process.StandardInput.Close();
        var error = process.StandardError.ReadToEndAsync(cancellationToken);
        var start = new char[1];
        var length = await process.StandardOutput.ReadAsync(start, cancellationToken);
        var firstByte = clock.Elapsed;
        var output = new string(start, 0, length) + await process.StandardOutput.ReadToEndAsync(cancellationToken);
        await process.WaitForExitAsync(cancellationToken);
        var exit = clock.Elapsed;
        return process.ExitCode == 0
            ? (output, firstByte, exit)
            : throw new InvalidOperationException($"{startInfo.FileName} {startInfo.ArgumentList[0]}: {await error}{output}");
    }

    internal sealed class CommandTimes
    {
        public LatencySamples FirstByte { get; } = new();

        public LatencySamples Exit { get; } = new();
    }
}
