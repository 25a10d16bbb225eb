using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Installation.Processes;

namespace Cavra.Actors.Cli.Setup;

/// <summary>Starts the server's service with its current settings, and waits until it is ready.</summary>
internal sealed class ServerStarter(CliContext context, ServerConfigurationFiles files)
{
    internal const string ServerUnit = "cavra-host";
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(3);

    internal Uri LocalUrl => new UriBuilder(
        Uri.UriSchemeHttp, files.Host["CAVRA_API_ADDRESS"] is null or "0.0.0.0" or "::" ? "127.0.0.1" : files.Host["CAVRA_API_ADDRESS"],
        files.HttpPort).Uri;

    private ProgramRunner Runner => context.CreateRunner();

    // Another program on the HTTP port, such as a trial from `cavra up`, would even answer the readiness check in the server's place.
    internal async Task CheckPortsAreFreeAsync(int httpsPort)
    {
        var isRunning = (await Runner.RunAsync(["systemctl", "is-active", "--quiet", ServerUnit])).ExitCode == 0;
        if (!isRunning || files.Host["CAVRA_API_TLS__PORT"] != httpsPort.ToString(CultureInfo.InvariantCulture))
            CheckPortIsFree(IPAddress.Any, httpsPort, "pass another --port");
        if (isRunning) return;
        CheckPortIsFree(GetAddress("CAVRA_API_ADDRESS", IPAddress.Loopback), files.HttpPort, $"set CAVRA_API_PORT in {files.GetPath("host.env")}");
        CheckPortIsFree(GetAddress("CAVRA_AGENT_ADDRESS", IPAddress.Any), files.WorkerPort, $"set CAVRA_AGENT_PORT in {files.GetPath("host.env")}");

        IPAddress GetAddress(string name, IPAddress fallback) => IPAddress.TryParse(files.Host[name], out var address) ? address : fallback;
    }

    internal static void CheckPortIsFree(IPAddress address, int port, string alternative)
    {
        try
        {
            using var listener = new TcpListener(address, port);
            listener.Start();
        }
        catch (SocketException e)
        {
            throw CliFailureException.WithCode(
                "port_in_use", $"cannot listen on port {port}: {e.Message}. Stop the program that uses it, or {alternative}.", ExitCodes.Usage);
        }
    }

    /// <summary>Replaces the addresses that the settings have from another machine.</summary>
    internal async Task AdoptAddressAsync()
    {
        if (MachineAddress.Adopt(files.Host) is not [_, ..] replaced) return;
        await files.SaveHostAsync();
        foreach (var (old, own) in replaced)
            context.Report($"This machine has the address {own} instead of {old}. Change your proxy, DNS name and the workers that name the old one.");
    }

    /// <summary>The end of every setup, join and restore.</summary>
    internal async Task StartAsync()
    {
        await AdoptAddressAsync();
        var database = new InstallationDatabase(context, files);
        await database.CheckCurrentAsync();

        // A restart disconnects users, so do it only for settings that the running server has not read.
        var digest = files.ComputeDigest();
        context.Report("Starting the server");
        await Runner.RunOrFailAsync(["systemctl", "enable", ServerUnit]);
        await Runner.RunAsync(["systemctl", "reset-failed", ServerUnit]);
        await Runner.RunOrFailAsync(["systemctl", files.State["STARTED_WITH"] == digest ? "start" : "restart", ServerUnit]);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(10) };
        var (started, restarts) = (context.Time.GetTimestamp(), await CountRestartsAsync());
        while (files.HttpPort != 0 && !await IsReadyAsync(http))
        {
            if (context.Time.GetElapsedTime(started) > StartTimeout || await CountRestartsAsync() > restarts + 1)
            {
                var log = await Runner.RunAsync(["journalctl", "-u", ServerUnit, "-n", "12", "-o", "cat", "--no-pager"]);
                throw CliFailureException.WithCode(
                    "server_start_failed", $"the server did not start. Fix the cause, then run the command again.\n{log.Output}");
            }

            await context.Delay(TimeSpan.FromMilliseconds(500), context.CancellationToken);
        }

        files.State["STARTED_WITH"] = digest;
        await database.RememberAsync();
        await files.SaveStateAsync();
    }

    private async Task<int> CountRestartsAsync() => int.TryParse(
        (await Runner.RunAsync(["systemctl", "show", "--value", "-p", "NRestarts", ServerUnit])).Output, CultureInfo.InvariantCulture, out var count)
        ? count
        : 0;

    private async Task<bool> IsReadyAsync(HttpClient http)
    {
        try
        {
            using var response = await http.GetAsync(new Uri(LocalUrl, "/readyz"), context.CancellationToken);
            return response.IsSuccessStatusCode;
        }
        catch (Exception e) when (e is HttpRequestException
            || (e is OperationCanceledException && !context.CancellationToken.IsCancellationRequested))
        {
            return false;
        }
    }
}
