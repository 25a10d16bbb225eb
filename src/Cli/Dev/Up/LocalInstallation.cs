using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Runtime;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>The programs of one local installation: how each is started, and where its files are.</summary>
internal sealed class LocalInstallation(CliContext context, UpSettings settings, Programs programs)
{
    /// <summary>What local workers offer.</summary>
    internal const string Capabilities = "shell,postgres,openssl";

    /// <summary>Whose sessions they take.</summary>
    internal const string Environments = "dev,staging,prod";

    private int _apiPort = settings.ApiPort;
    private int _agentPort = settings.AgentPort;

    internal DataDirectory Data => settings.Data;

    internal UpSettings Settings => settings;

    internal ChildProgram Api() => new("API", [.. OwnRuntime.Argv(programs.ApiHost), .. Config()], ErrorFile("api"))
    {
        Variables = Common().Append(new("CAVRA_API_PORT", Text(_apiPort))).Append(new("CAVRA_AGENT_PORT", Text(_agentPort))).ToDictionary(),
    };

    /// <param name="number">1, 2, ...</param>
    /// <param name="agents">Agent ports, the preferred one first.</param>
    internal ChildProgram Worker(int number, params IEnumerable<string> agents) =>
        CreateWorker(number, ["--transport", "websocket", "--api", string.Join(',', agents)]);

    /// <summary>A worker that connects to the silos' gateways as a grain client, the preferred gateway first.</summary>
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

    /// <summary>A free port that was picked stays: clients keep their address when the API is started again.</summary>
    internal void KeepPorts(DevFile dev)
    {
        _apiPort = new Uri(dev.Api).Port;
        _agentPort = new Uri(dev.Agent).Port;
    }

    /// <summary>The private PostgreSQL's postmaster; 0 when there is none.</summary>
    internal int Postmaster() => OwnProcesses.Postmaster(Data);

    internal static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    internal string[] Config() => settings.ConfigFile is { } file ? ["--config", file] : [];

    internal string ErrorFile(string name) => Path.Combine(Data.Logs, name + ".err");

    /// <summary>What every program of the installation is told.</summary>
    internal IEnumerable<KeyValuePair<string, string>> Common()
    {
        yield return new("CAVRA_DATA", Data.Root);
        yield return new("CAVRA_WORKERS", Text(settings.Workers));
        yield return new("CAVRA_SANDBOX__MAC", context.Variable("CAVRA_SANDBOX__MAC") ?? "available");
        // Everything is on this machine here, so a step that lists 127.0.0.1:5432 means just that.
        yield return new("CAVRA_SANDBOX__NETWORK_ALLOW", context.Variable("CAVRA_SANDBOX__NETWORK_ALLOW") ?? "127.0.0.0/8,::1");
        // Their standard output goes nowhere; the log files have it all.
        yield return new("CAVRA_LOG_STDOUT", "off");
    }
}
