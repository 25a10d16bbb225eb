using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Runtime;

namespace Cavra.Actors.Cli.Dev.Cluster;

/// <summary>
/// The programs of a cluster on this machine: how each is started. All share one data directory; each host has a name, and its files have it too.
/// </summary>
internal sealed class LocalCluster(CliContext context, LocalInstallation installation, Programs programs, LocalGateways? gateways)
{
    internal const string DatabaseHost = "database";

    // A socket's path has room for 107 bytes.
    private const int LongestSocket = 107;
    private readonly Dictionary<string, (int Api, int Agent)> _ports = [];
    private string _database = "";

    internal DataDirectory Data => installation.Data;

    internal LocalInstallation Installation => installation;

    /// <summary>Whether the silos find each other in a Redis (<c>CAVRA_CLUSTER__MEMBERSHIP=redis</c>) and not in the database.</summary>
    internal bool HasRedis => context.Variable("CAVRA_CLUSTER__MEMBERSHIP") == "redis";

    private string Socket => Path.Combine(Data.Redis, "redis.sock");

    /// <summary>The name of the n-th silo (1, 2, ...).</summary>
    internal static string SiloName(int number) => $"silo-{LocalInstallation.Text(number)}";

    /// <summary>The name of the n-th API host; the first one's addresses are in <c>dev.json</c>, where clients on this machine look.</summary>
    internal static string ApiName(int number) => number == 1 ? DataDirectory.DefaultHost : $"api-{LocalInstallation.Text(number)}";

    /// <summary>The name of the n-th host with the role <c>worker</c>, which is also the id of that worker.</summary>
    internal static string EngineName(int number) => $"engine-{LocalInstallation.Text(number)}";

    /// <summary>Takes the database's address once its host has said it.</summary>
    internal void UseDatabase(DevFile dev) => _database = dev.Database;

    /// <summary>A host keeps its ports when it is started again: clients and workers come back to it.</summary>
    internal void KeepPorts(string host, DevFile dev) => _ports[host] = (new Uri(dev.Api).Port, new Uri(dev.Agent).Port);

    internal ChildProgram Database() => Host(DatabaseHost, "PostgreSQL", "database", []);

    /// <summary>Removes what names the hosts of an earlier cluster: a silo that joins would look for them.</summary>
    internal void ForgetHosts()
    {
        // The database's host empties the membership when it finds none of these.
        foreach (var file in Directory.GetFiles(Data.Root, "dev*.json")) File.Delete(file);
        var folder = Path.GetDirectoryName(Socket)!;
        if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
    }

    /// <summary>
    /// On a socket that only this user reaches: write access to the membership is control of the cluster. It keeps its data, so that one that
    /// is started again still knows the silos.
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

    /// <summary>A local worker. Each knows all servers and starts with a different one.</summary>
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

    /// <summary>It offers what local workers offer, unless the environment says something else.</summary>
    internal ChildProgram Engine(int number) => Host(EngineName(number), "engine " + LocalInstallation.Text(number), "worker", new()
    {
        ["CAVRA_API_PORT"] = "0",
        ["CAVRA_WORKER__CAPABILITIES"] = context.Variable("CAVRA_WORKER__CAPABILITIES") ?? LocalInstallation.Capabilities,
        ["CAVRA_WORKER__ENVIRONMENTS"] = context.Variable("CAVRA_WORKER__ENVIRONMENTS") ?? LocalInstallation.Environments,
    });

    private ChildProgram Host(string name, string title, string role, Dictionary<string, string> more)
    {
        // What a killed one left would be taken for the new one's.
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
            // Short on one machine, where nothing but a death silences a silo for long.
            variables["CAVRA_CLUSTER__DEAD_AFTER"] = context.Variable("CAVRA_CLUSTER__DEAD_AFTER") ?? "6s";
            // Links in notifications lead to the host that people use.
            if (_ports.TryGetValue(DataDirectory.DefaultHost, out var first))
                variables.TryAdd("CAVRA_PUBLIC_URL", context.Variable("CAVRA_PUBLIC_URL") ?? $"http://127.0.0.1:{LocalInstallation.Text(first.Api)}");
        }

        var program = role is "silo" or "database" ? programs.Silo : programs.ApiHost;
        string[] argv = [.. OwnRuntime.Argv(program), .. installation.Config()];
        return new ChildProgram(title, argv, installation.ErrorFile(name)) { Variables = variables };
    }
}
