using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Runtime;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Builds the command line, environment and file paths for each process of a local instance.</summary>
internal sealed class LocalInstallation(CliContext context, UpSettings settings, Programs programs)
{
    /// <summary>The capabilities that local workers advertise.</summary>
    internal const string Capabilities = "shell,postgres,openssl";

    /// <summary>The environments that local workers serve.</summary>
    internal const string Environments = "dev,staging,prod";

    private int _apiPort = settings.ApiPort;
    private int _agentPort = settings.AgentPort;

    internal DataDirectory Data => settings.Data;

    internal UpSettings Settings => settings;

    internal ChildProgram Api() => new("API", [.. OwnRuntime.Argv(programs.ApiHost), .. Config()], ErrorFile("api"))
    {
        Variables = Common().Append(new("CAVRA_API_PORT", Text(_apiPort))).Append(new("CAVRA_AGENT_PORT", Text(_agentPort))).ToDictionary(),
    };

    /// <summary>Configures a worker that connects over WebSocket.</summary>
    /// <param name="number">The 1-based worker number.</param>
    /// <param name="agents">The servers' worker endpoints, in order of preference.</param>
    internal ChildProgram Worker(int number, params IEnumerable<string> agents) =>
        CreateWorker(number, ["--transport", "websocket", "--api", string.Join(',', agents)]);

    /// <summary>
    /// Configures a worker that connects to the silo gateways as a grain client. The gateways are listed in order of preference.
    /// </summary>
    internal ChildProgram GrainClientWorker(int number, IEnumerable<string> gateways) =>
        CreateWorker(number, ["--transport", "orleans", "--gateway", string.Join(',', gateways)]);

    private ChildProgram CreateWorker(int number, string[] connection)
    {
        var id = DataDirectory.LocalWorkerId(number);
        var folder = Data.Worker(id);
        return new ChildProgram(
            "worker " + id,
            [
                .. OwnRuntime.Argv(programs.WorkerAgent), .. Config(),
                "--name", id,
                .. connection,
                "--cert", Path.Combine(folder, "worker.crt"),
                "--key", Path.Combine(folder, "worker.key"),
                "--ca", Path.Combine(folder, "ca.crt"),
                "--data", Path.Combine(folder, "data"),
                "--capabilities", Capabilities,
                "--environments", Environments,
                "--segment", "local",
                "--max-concurrency", "4",
                "--host-access", "read",
                "--log", Path.Combine(Data.Logs, string.Create(CultureInfo.InvariantCulture, $"worker-{number}.log")),
            ],
            ErrorFile(string.Create(CultureInfo.InvariantCulture, $"worker-{number}")))
        {
            Variables = Common().ToDictionary(),
        };
    }

    /// <summary>
    /// Records the ports that the API server chose, so that it reuses them after a restart and clients can keep the same URL.
    /// </summary>
    internal void KeepPorts(DevFile dev)
    {
        _apiPort = new Uri(dev.Api).Port;
        _agentPort = new Uri(dev.Agent).Port;
    }

    /// <summary>Returns the postmaster process ID of the instance's PostgreSQL, or 0 if it is not running.</summary>
    internal int Postmaster() => OwnProcesses.Postmaster(Data);

    internal static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    internal string[] Config() => settings.ConfigFile is { } file ? ["--config", file] : [];

    internal string ErrorFile(string name) => Path.Combine(Data.Logs, name + ".err");

    /// <summary>Returns the environment variables that are passed to every process of the instance.</summary>
    internal IEnumerable<KeyValuePair<string, string>> Common()
    {
        yield return new("CAVRA_DATA", Data.Root);
        yield return new("CAVRA_WORKERS", Text(settings.Workers));
        yield return new("CAVRA_SANDBOX__MAC", context.Variable("CAVRA_SANDBOX__MAC") ?? "available");
        // Everything runs on this machine, so a step that lists 127.0.0.1:5432 is allowed to reach loopback.
        yield return new("CAVRA_SANDBOX__NETWORK_ALLOW", context.Variable("CAVRA_SANDBOX__NETWORK_ALLOW") ?? "127.0.0.0/8,::1");
        // Standard output is discarded, and the log files already contain everything.
        yield return new("CAVRA_LOG_STDOUT", "off");
    }
}
