using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Runtime;

namespace Cavra.Actors.Cli.Dev.Cluster;

/// <summary>
/// Builds the command line and environment for each process of a local cluster. The servers share one data directory, so each server's
/// files include its name.
/// </summary>
internal sealed class LocalCluster(CliContext context, LocalInstallation installation, ServerAssemblyPaths programs, LocalGatewayProvider? gateways)
{
    internal const string DatabaseServerName = "database";

    // A Unix domain socket path is limited to 107 bytes.
    private const int MaxSocketPathLength = 107;
    private readonly Dictionary<string, (int Api, int Agent)> _ports = [];
    private string _database = "";

    internal DataDirectory Data => installation.Data;

    internal LocalInstallation Installation => installation;

    /// <summary>Whether cluster membership is stored in Redis (<c>CAVRA_CLUSTER__MEMBERSHIP=redis</c>) instead of the database.</summary>
    internal bool UsesRedis => context.GetVariable("CAVRA_CLUSTER__MEMBERSHIP") == "redis";

    private string RedisSocketPath => Path.Combine(Data.RedisDirectory, "redis.sock");

    internal static string GetSiloName(int number) => $"silo-{LocalInstallation.ToInvariantString(number)}";

    /// <summary>
    /// Returns the name of an API server. Server 1 has the default name, so its addresses are written to <c>dev.json</c>, where local
    /// clients find them.
    /// </summary>
    internal static string GetApiServerName(int number) =>
        number == 1 ? DataDirectory.DefaultServerName : $"api-{LocalInstallation.ToInvariantString(number)}";

    /// <summary>Returns the name of a server with the <c>worker</c> role. The name is also its worker ID.</summary>
    internal static string GetEngineName(int number) => $"engine-{LocalInstallation.ToInvariantString(number)}";

    /// <summary>Records the database address that the database server published.</summary>
    internal void UseDatabase(DevFile devFile) => _database = devFile.Database;

    /// <summary>Records a server's ports so that it reuses them after a restart and clients and workers can reconnect.</summary>
    internal void RecordPorts(string serverName, DevFile devFile) => _ports[serverName] = (new Uri(devFile.Api).Port, new Uri(devFile.Agent).Port);

    internal ChildProgramStartInfo CreateDatabaseProgram() => CreateServerProgram(DatabaseServerName, "PostgreSQL", "database", []);

    /// <summary>
    /// Deletes the previous cluster's membership data. Otherwise, a joining silo would try to contact servers that no longer exist.
    /// </summary>
    internal void ClearPreviousMembership()
    {
        // The database server clears the membership table when no `dev*.json` files exist.
        foreach (var file in Directory.GetFiles(Data.Root, "dev*.json")) File.Delete(file);
        var folder = Path.GetDirectoryName(RedisSocketPath)!;
        if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
    }

    /// <summary>
    /// Configures Redis on a socket that only the current user can access, because write access to membership gives control of the cluster.
    /// Persistence is enabled so that membership survives a Redis restart.
    /// </summary>
    internal ChildProgramStartInfo CreateRedisProgram()
    {
        if (RedisSocketPath.Length > MaxSocketPathLength)
            throw new CliFailureException(
                $"the data directory path is too long for the Redis socket ({RedisSocketPath}). Use a shorter path: CAVRA_DATA=DIR {context.CommandName} "
                    + "cluster up"
            );
        PrivateFile.CreateFolder(Path.GetDirectoryName(RedisSocketPath)!);
        return new ChildProgramStartInfo(
            "Redis",
            [
                "redis-server",
                "--port",
                "0",
                "--unixsocket",
                RedisSocketPath,
                "--unixsocketperm",
                "700",
                "--save",
                "",
                "--appendonly",
                "yes",
                "--dir",
                Path.GetDirectoryName(RedisSocketPath)!,
                "--logfile",
                Path.Combine(Data.LogsDirectory, "redis.log"),
            ],
            installation.GetStderrFilePath("redis")
        );
    }

    internal ChildProgramStartInfo CreateSiloProgram(int number) => CreateServerProgram(
        GetSiloName(number), "silo " + LocalInstallation.ToInvariantString(number), "silo",
        new(gateways?.GetSiloVariables(number) ?? []) { ["CAVRA_API_PORT"] = "0" });

    /// <summary>
    /// Configures a local worker with the addresses of all servers, rotated so that each worker tries a different server first.
    /// </summary>
    internal ChildProgramStartInfo CreateWorkerProgram(int number, IReadOnlyList<string> workerEndpoints)
    {
        var servers = gateways?.Addresses ?? workerEndpoints;
        var first = (number - 1) % servers.Count;
        var ordered = servers.Skip(first).Concat(servers.Take(first));
        return gateways is null
            ? installation.CreateWebSocketWorkerProgram(number, ordered)
            : installation.CreateGrainClientWorkerProgram(number, ordered);
    }

    internal ChildProgramStartInfo CreateApiServerProgram(int number)
    {
        var name = GetApiServerName(number);
        var (apiPort, workerPort) = _ports.GetValueOrDefault(name, number == 1
            ? (installation.Settings.ApiPort, installation.Settings.WorkerPort)
            : (0, 0));
        return CreateServerProgram(
            name,
            "API host " + LocalInstallation.ToInvariantString(number),
            "client",
            new()
            {
                ["CAVRA_API_PORT"] = LocalInstallation.ToInvariantString(
                apiPort),
                ["CAVRA_AGENT_PORT"] = LocalInstallation.ToInvariantString(workerPort)
            }
        );
    }

    /// <summary>
    /// Configures a server with the <c>worker</c> role. It has the same capabilities and environments as local workers unless environment
    /// variables override them.
    /// </summary>
    internal ChildProgramStartInfo CreateEngineProgram(int number) =>
        CreateServerProgram(GetEngineName(number), "engine " + LocalInstallation.ToInvariantString(number), "worker", new()
        {
            ["CAVRA_API_PORT"] = "0",
            ["CAVRA_WORKER__CAPABILITIES"] = context.GetVariable("CAVRA_WORKER__CAPABILITIES") ?? LocalInstallation.WorkerCapabilities,
            ["CAVRA_WORKER__ENVIRONMENTS"] = context.GetVariable("CAVRA_WORKER__ENVIRONMENTS") ?? LocalInstallation.WorkerEnvironments,
        });

    private ChildProgramStartInfo CreateServerProgram(string name, string title, string role, Dictionary<string, string> extraVariables)
    {
        // Delete any connection file left by a killed server, which would be mistaken for the new server's file.
        File.Delete(Data.GetDevFilePath(name));
        var variables = installation.GetCommonVariables().Concat(extraVariables).ToDictionary();
        variables["CAVRA_HOST"] = name;
        variables["CAVRA_CLUSTER__ROLE"] = role;
        if (name == DatabaseServerName)
        {
            variables["CAVRA_CLUSTER__MEMBERSHIP"] = "none";
        }
        else
        {
            variables["CAVRA_DATABASE"] = _database;
            foreach (var (variable, file) in gateways?.GetTlsVariables() ?? []) variables[variable] = file;
            variables["CAVRA_CLUSTER__MEMBERSHIP"] = UsesRedis ? "redis" : "postgres";
            if (UsesRedis) variables["CAVRA_CLUSTER__REDIS"] = "!" + RedisSocketPath;
            // Use a short failure detection timeout: on a single machine, a silo stops responding for long only if it has died.
            variables["CAVRA_CLUSTER__DEAD_AFTER"] = context.GetVariable("CAVRA_CLUSTER__DEAD_AFTER") ?? "6s";
            // Links in notifications point to the first API server, which is the one that users open.
            if (_ports.TryGetValue(DataDirectory.DefaultServerName, out var first))
                variables.TryAdd("CAVRA_PUBLIC_URL",
                    context.GetVariable("CAVRA_PUBLIC_URL") ?? $"http://127.0.0.1:{LocalInstallation.ToInvariantString(first.Api)}");
        }

        var program = role is "silo" or "database" ? programs.Silo : programs.ApiHost;
        string[] argv = [.. DotnetRuntimeLocator.BuildLaunchCommand(program), .. installation.GetConfigArguments()];
        return new ChildProgramStartInfo(title, argv, installation.GetStderrFilePath(name)) { Variables = variables };
    }
}
