using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Runtime;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Builds the command line, environment and file paths for each process of a local instance.</summary>
internal sealed class LocalInstallation(CliContext context, LocalInstanceSettings settings, ServerAssemblyPaths programs)
{
    /// <summary>The capabilities that local workers advertise.</summary>
    internal const string WorkerCapabilities = "shell,postgres,openssl";

    /// <summary>The environments that local workers serve.</summary>
    internal const string WorkerEnvironments = "dev,staging,prod";

    private int _apiPort = settings.ApiPort;
    private int _workerPort = settings.WorkerPort;

    internal DataDirectory Data => settings.Data;

    internal LocalInstanceSettings Settings => settings;

    internal ChildProgramStartInfo CreateApiServerProgram() =>
        new("API", [.. DotnetRuntimeLocator.BuildLaunchCommand(programs.ApiHost), .. GetConfigArguments()], GetStderrFilePath("api"))
        {
            Variables = GetCommonVariables().Append(new("CAVRA_API_PORT", ToInvariantString(_apiPort)))
                .Append(new("CAVRA_AGENT_PORT", ToInvariantString(_workerPort))).ToDictionary(),
        };

    /// <summary>Configures a worker that connects over WebSocket.</summary>
    /// <param name="number">The 1-based worker number.</param>
    /// <param name="endpoints">The servers' worker endpoints, in order of preference.</param>
    internal ChildProgramStartInfo CreateWebSocketWorkerProgram(int number, params IEnumerable<string> endpoints) =>
        CreateWorkerProgram(number, ["--transport", "websocket", "--api", string.Join(',', endpoints)]);

    /// <summary>
    /// Configures a worker that connects to the silo gateways as a grain client. The gateways are listed in order of preference.
    /// </summary>
    internal ChildProgramStartInfo CreateGrainClientWorkerProgram(int number, IEnumerable<string> gateways) =>
        CreateWorkerProgram(number, ["--transport", "orleans", "--gateway", string.Join(',', gateways)]);

    private ChildProgramStartInfo CreateWorkerProgram(int number, string[] connectionArgs)
    {
        var id = DataDirectory.GetLocalWorkerId(number);
        var folder = Data.GetWorkerDirectory(id);
        return new ChildProgramStartInfo(
            "worker " + id,
            [
                .. DotnetRuntimeLocator.BuildLaunchCommand(programs.WorkerAgent), .. GetConfigArguments(),
                "--name", id,
                .. connectionArgs,
                "--cert", Path.Combine(folder, "worker.crt"),
                "--key", Path.Combine(folder, "worker.key"),
                "--ca", Path.Combine(folder, "ca.crt"),
                "--data", Path.Combine(folder, "data"),
                "--capabilities", WorkerCapabilities,
                "--environments", WorkerEnvironments,
                "--segment", "local",
                "--max-concurrency", "4",
                "--host-access", "read",
                "--policy", context.GetVariable("CAVRA_WORKER__POLICY") ?? "accepted",
                "--log", Path.Combine(Data.LogsDirectory, string.Create(CultureInfo.InvariantCulture, $"worker-{number}.log")),
            ],
            GetStderrFilePath(string.Create(CultureInfo.InvariantCulture, $"worker-{number}")))
        {
            Variables = GetCommonVariables().ToDictionary(),
        };
    }

    /// <summary>
    /// Records the ports that the API server chose, so that it reuses them after a restart and clients can keep the same URL.
    /// </summary>
    internal void RecordPorts(DevFile devFile)
    {
        _apiPort = new Uri(devFile.Api).Port;
        _workerPort = new Uri(devFile.Agent).Port;
    }

    /// <summary>Returns the postmaster process ID of the instance's PostgreSQL, or 0 if it is not running.</summary>
    internal int FindPostmasterPid() => ProcessOwnershipChecker.FindPostmasterPid(Data);

    internal static string ToInvariantString(int number) => number.ToString(CultureInfo.InvariantCulture);

    internal string[] GetConfigArguments() => settings.ConfigFile is { } file ? ["--config", file] : [];

    internal string GetStderrFilePath(string name) => Path.Combine(Data.LogsDirectory, name + ".err");

    /// <summary>Returns the environment variables that are passed to every process of the instance.</summary>
    internal IEnumerable<KeyValuePair<string, string>> GetCommonVariables()
    {
        yield return new("CAVRA_DATA", Data.Root);
        yield return new("CAVRA_WORKERS", ToInvariantString(settings.WorkerCount));
        yield return new("CAVRA_SANDBOX__MAC", context.GetVariable("CAVRA_SANDBOX__MAC") ?? "available");
        // Everything runs on this machine, so a step that lists 127.0.0.1:5432 is allowed to reach loopback.
        yield return new("CAVRA_SANDBOX__NETWORK_ALLOW", context.GetVariable("CAVRA_SANDBOX__NETWORK_ALLOW") ?? "127.0.0.0/8,::1");
        // Standard output is discarded, and the log files already contain everything.
        yield return new("CAVRA_LOG_STDOUT", "off");
    }
}
