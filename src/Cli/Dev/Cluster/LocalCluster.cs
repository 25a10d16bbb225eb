using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Runtime;

namespace Cavra.Actors.Cli.Dev.Cluster;

/// <summary>
/// Builds the command line and environment for each process of a local cluster. The servers share one data directory, so each server's
/// files include its name.
/// </summary>
internal sealed class LocalCluster(CliContext context, LocalInstallation installation, Programs programs, LocalGateways? gateways)
{
    internal const string DatabaseHost = "database";

    // A Unix domain socket path is limited to 107 bytes.
    private const int LongestSocket = 107;
    private readonly Dictionary<string, (int Api, int Agent)> _ports = [];
    private string _database = "";

    internal DataDirectory Data => installation.Data;

    internal LocalInstallation Installation => installation;

    /// <summary>Whether cluster membership is stored in Redis (<c>CAVRA_CLUSTER__MEMBERSHIP=redis</c>) instead of the database.</summary>
    internal bool HasRedis => context.Variable("CAVRA_CLUSTER__MEMBERSHIP") == "redis";

    private string Socket => Path.Combine(Data.Redis, "redis.sock");

    internal static string SiloName(int number) => $"silo-{LocalInstallation.Text(number)}";

    /// <summary>
    /// Returns the name of an API server. Server 1 has the default name, so its addresses are written to <c>dev.json</c>, where local
    /// clients find them.
    /// </summary>
    internal static string ApiName(int number) => number == 1 ? DataDirectory.DefaultHost : $"api-{LocalInstallation.Text(number)}";

    /// <summary>Returns the name of a server with the <c>worker</c> role. The name is also its worker ID.</summary>
    internal static string EngineName(int number) => $"engine-{LocalInstallation.Text(number)}";

    /// <summary>Records the database address that the database server published.</summary>
    internal void UseDatabase(DevFile dev) => _database = dev.Database;

    /// <summary>Records a server's ports so that it reuses them after a restart and clients and workers can reconnect.</summary>
    internal void KeepPorts(string host, DevFile dev) => _ports[host] = (new Uri(dev.Api).Port, new Uri(dev.Agent).Port);

    internal ChildProgram Database() => Host(DatabaseHost, "PostgreSQL", "database", []);

    /// <summary>
    /// Deletes the previous cluster's membership data. Otherwise, a joining silo would try to contact servers that no longer exist.
    /// </summary>
    internal void ForgetHosts()
    {
        // The database server clears the membership table when no `dev*.json` files exist.
        foreach (var file in Directory.GetFiles(Data.Root, "dev*.json")) File.Delete(file);
        var folder = Path.GetDirectoryName(Socket)!;
        if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
    }

    /// <summary>
    /// Configures Redis on a socket that only the current user can access, because write access to membership gives control of the cluster.
    /// Persistence is enabled so that membership survives a Redis restart.
    /// </summary>
    internal ChildProgram Redis()
    {
        if (Socket.Length > LongestSocket)
            throw new CliFailureException(
                $"the data directory path is too long for the Redis socket ({Socket}). Use a shorter path: CAVRA_DATA=DIR {context.CommandName} "
                    + "cluster up"
            );
        PrivateFile.CreateFolder(Path.GetDirectoryName(Socket)!);
        return new ChildProgram(
            "Redis",
            [
                "redis-server",
                "--port",
                "0",
                "--unixsocket",
                Socket,
                "--unixsocketperm",
                "700",
                "--save",
                "",
                "--appendonly",
                "yes",
                "--dir",
                Path.GetDirectoryName(Socket)!,
                "--logfile",
                Path.Combine(Data.Logs, "redis.log"),
            ],
            installation.ErrorFile("redis")
        );
    }

    internal ChildProgram Silo(int number) => Host(
        SiloName(number), "silo " + LocalInstallation.Text(number), "silo",
        new(gateways?.GetSiloVariables(number) ?? []) { ["CAVRA_API_PORT"] = "0" });

    /// <summary>
    /// Configures a local worker with the addresses of all servers, rotated so that each worker tries a different server first.
    /// </summary>
    internal ChildProgram Worker(int number, IReadOnlyList<string> agentPorts)
    {
        var servers = gateways?.Addresses ?? agentPorts;
        var first = (number - 1) % servers.Count;
        var ordered = servers.Skip(first).Concat(servers.Take(first));
        return gateways is null ? installation.Worker(number, ordered) : installation.GrainClientWorker(number, ordered);
    }

    internal ChildProgram Api(int number)
    {
        var name = ApiName(number);
        var (api, agent) = _ports.GetValueOrDefault(name, number == 1 ? (installation.Settings.ApiPort, installation.Settings.AgentPort) : (0, 0));
        return Host(
            name,
            "API host " + LocalInstallation.Text(number),
            "client",
            new() { ["CAVRA_API_PORT"] = LocalInstallation.Text(api), ["CAVRA_AGENT_PORT"] = LocalInstallation.Text(agent) }
        );
    }

    /// <summary>
    /// Configures a server with the <c>worker</c> role. It has the same capabilities and environments as local workers unless environment
    /// variables override them.
    /// </summary>
    internal ChildProgram Engine(int number) => Host(EngineName(number), "engine " + LocalInstallation.Text(number), "worker", new()
    {
        ["CAVRA_API_PORT"] = "0",
        ["CAVRA_WORKER__CAPABILITIES"] = context.Variable("CAVRA_WORKER__CAPABILITIES") ?? LocalInstallation.Capabilities,
        ["CAVRA_WORKER__ENVIRONMENTS"] = context.Variable("CAVRA_WORKER__ENVIRONMENTS") ?? LocalInstallation.Environments,
    });

    private ChildProgram Host(string name, string title, string role, Dictionary<string, string> more)
    {
        // Delete any connection file left by a killed server, which would be mistaken for the new server's file.
        File.Delete(Data.DevFileOf(name));
        var variables = installation.Common().Concat(more).ToDictionary();
        variables["CAVRA_HOST"] = name;
        variables["CAVRA_CLUSTER__ROLE"] = role;
        if (name == DatabaseHost)
        {
            variables["CAVRA_CLUSTER__MEMBERSHIP"] = "none";
        }
        else
        {
            variables["CAVRA_DATABASE"] = _database;
            foreach (var (variable, file) in gateways?.GetTlsVariables() ?? []) variables[variable] = file;
            variables["CAVRA_CLUSTER__MEMBERSHIP"] = HasRedis ? "redis" : "postgres";
            if (HasRedis) variables["CAVRA_CLUSTER__REDIS"] = "!" + Socket;
            // Use a short failure detection timeout: on a single machine, a silo stops responding for long only if it has died.
            variables["CAVRA_CLUSTER__DEAD_AFTER"] = context.Variable("CAVRA_CLUSTER__DEAD_AFTER") ?? "6s";
            // Links in notifications point to the first API server, which is the one that users open.
            if (_ports.TryGetValue(DataDirectory.DefaultHost, out var first))
                variables.TryAdd("CAVRA_PUBLIC_URL", context.Variable("CAVRA_PUBLIC_URL") ?? $"http://127.0.0.1:{LocalInstallation.Text(first.Api)}");
        }

        var program = role is "silo" or "database" ? programs.Silo : programs.ApiHost;
        string[] argv = [.. OwnRuntime.Argv(program), .. installation.Config()];
        return new ChildProgram(title, argv, installation.ErrorFile(name)) { Variables = variables };
    }
}
