using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Cli.Workers;
using Cavra.Actors.Installation.Network;

namespace Cavra.Actors.Cli.Setup.Joining;

/// <summary>Implements <c>cavra setup --join</c>. If the server does not start, the files are put back, and the token stays valid.</summary>
internal sealed class ClusterJoiner(CliContext context, ServerConfigurationFiles files)
{
    /// <summary>Whether this machine is a server of a cluster already, whose first server may have been restored elsewhere.</summary>
    private readonly bool _isRejoining = files is { IsClustered: true, IsManual: false, IsNew: false };

    private CancellationToken CancellationToken => context.CancellationToken;

    internal async Task<int> JoinAsync(bool wantsWorker)
    {
        if (!_isRejoining && (!files.IsNew || files.Database is not null))
            throw CliFailureException.WithCode(
                "instance_running", "this machine is already a server. To finish an interrupted join, run `sudo cavra setup`.", ExitCodes.Usage);
        var token = ServerJoinToken.Parse(await WorkerJoinCommand.ReadTokenAsync(context, file: null, CancellationToken));
        var (encrypted, serverTime) = await token.PostAsync(ServerJoinProtocol.FetchPath, CancellationToken);
        JoinChecks.CheckClock(serverTime - context.Time.GetUtcNow() ?? TimeSpan.Zero);
        var bundle = JoinBundle.Decrypt(encrypted, token.Key);
        JoinChecks.CheckVersion(bundle.Version);
        var planned = files.Reopen(bundle.Files);
        CheckKey(bundle, planned);
        var runner = (context with { CancellationToken = CancellationToken.None }).CreateRunner();
        try
        {
            if (_isRejoining) await runner.RunOrFailAsync(["systemctl", "stop", ServerStarter.ServerUnit]);
            await CheckMachineAsync(token, bundle, planned);
            Personalize(planned, token.Address, bundle.MachineName, wantsWorker);
            await InstallAsync(bundle, planned);
        }
        catch when (_isRejoining)
        {
            await runner.RunAsync(["systemctl", "enable", "--now", ServerStarter.ServerUnit]);
            throw;
        }

        await token.PostAsync(ServerJoinProtocol.CompletePath, CancellationToken);
        if (planned.State["LOCAL_WORKER"] != "no") await new SetupWorkers(context, planned).AddLocalWorkerAsync();
        context.Report("");
        context.Report($"This server has joined the cluster. Add {new IPEndPoint(token.Address, planned.HttpsPort)} to the proxy or DNS name of "
            + $"{planned.Host["CAVRA_PUBLIC_URL"]}.");
        return ExitCodes.Ok;
    }

    private void Personalize(ServerConfigurationFiles planned, IPAddress address, string firstMachine, bool wantsWorker)
    {
        var host = planned.Host;
        var suffix = address.ToString().Replace('.', '-').Replace(':', '-');
        MachineAddress.Adopt(host, address);
        // Cloned machines often share a name.
        host["CAVRA_HOST"] = firstMachine == Environment.MachineName ? "server-" + suffix : null;
        planned.State["WORKER_NAME"] = _isRejoining ? new SetupWorkers(context, files).LocalName : "local-" + suffix;
        planned.State["STARTED_WITH"] = null;
        if (!wantsWorker) planned.State["LOCAL_WORKER"] = "no";
    }

    private void CheckKey(JoinBundle bundle, ServerConfigurationFiles planned)
    {
        if (files.Read(bundle.KeyPath) is { } key && key != planned.Read(bundle.KeyPath))
            throw CliFailureException.WithCode(
                "replace_required", $"{bundle.KeyPath} belongs to another installation. Move its data directory away first.", ExitCodes.Usage);
    }

    private async Task CheckMachineAsync(ServerJoinToken token, JoinBundle bundle, ServerConfigurationFiles planned)
    {
        var ports = planned.ClusterPorts;
        foreach (var port in (int[])[planned.HttpsPort, planned.HttpPort, planned.WorkerPort, .. ports])
            ServerStarter.CheckPortIsFree(IPAddress.Any, port, "change that port on the first server");
        await new SetupDatabase(context, planned).CheckAsync(bundle.Database, canInstall: false);
        await JoinChecks.CheckRedisAsync(planned.Host["CAVRA_CLUSTER__MEMBERSHIP"] == "redis" ? planned.Redis : null, CancellationToken);
        foreach (var port in planned.Host["CAVRA_CLUSTER__ROLE"] == "client" ? [] : ports)
            if (!await ServerJoinProtocol.CanConnectAsync(token.Server.Address.ToString(), port, CancellationToken))
                throw JoinChecks.CreateBlockedError($"this machine cannot reach port {port} of {token.Server.Address}");

        // Servers that cannot reach each other in both directions would declare each other dead.
        using var silo = new TcpListener(token.Address, ports[0]);
        using var gateway = new TcpListener(token.Address, ports[1]);
        silo.Start();
        gateway.Start();
        if (await token.PostAsync(ServerJoinProtocol.CheckPath, CancellationToken) is { Body: [_, ..] blocked })
            throw JoinChecks.CreateBlockedError($"the first server cannot reach port {Encoding.ASCII.GetString(blocked)} of {token.Address}");
    }

    private async Task InstallAsync(JoinBundle bundle, ServerConfigurationFiles planned)
    {
        // The first server's own address for the database is never written, so an interrupted join cannot keep it.
        bundle.Files[files.GetPath("settings.json")] = planned.SetDatabase(bundle.Database);
        bundle.Files[files.GetPath("host.env")] = planned.Host.ToString();
        bundle.Files[files.GetPath("setup.state")] = planned.State.ToString();
        // Existing files in other folders, such as the system's certificates, stay as they are.
        var paths = bundle.Files.Keys.Where(path => path.StartsWith(files.GetPath("") + "/", StringComparison.Ordinal) || !File.Exists(path)).ToList();
        var before = new SettingsSnapshot(files, paths);
        var runner = (context with { CancellationToken = CancellationToken.None }).CreateRunner();
        try
        {
            var data = planned.Host["CAVRA_DATA"]!;
            await runner.RunOrFailAsync(["install", "-d", "-o", "cavra", "-g", "cavra", "-m", "0700", data, Path.Combine(data, "keys")]);
            foreach (var path in paths) await files.SaveFileAsync(path, bundle.Files[path]);
            await runner.RunOrFailAsync(["chown", "cavra", bundle.KeyPath]);
            File.SetUnixFileMode(bundle.KeyPath, UnixFileMode.UserRead | UnixFileMode.UserWrite);
            await planned.SaveHostAsync();
            await new ServerStarter(context, files.Reopen()).StartAsync();
        }
        catch
        {
            await runner.RunAsync(["systemctl", "disable", "--now", ServerStarter.ServerUnit]);
            await before.RestoreAsync();
            throw;
        }
    }
}
