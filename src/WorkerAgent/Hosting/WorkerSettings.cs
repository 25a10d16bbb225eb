using System.Net;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Workers.Channel;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>
/// The settings of a standalone worker process. In order of precedence, they come from arguments, environment variables and
/// <c>--config FILE</c>.
/// </summary>
internal sealed record WorkerSettings
{
    private static readonly Dictionary<string, string> Arguments = new(StringComparer.Ordinal)
    {
        ["--name"] = "Worker:Name",
        ["--api"] = "Worker:Api",
        ["--transport"] = "Worker:Transport",
        ["--gateway"] = "Worker:Gateway",
        ["--cert"] = "Worker:Cert",
        ["--key"] = "Worker:Key",
        ["--ca"] = "Worker:Ca",
        ["--data"] = "Worker:Data",
        ["--capabilities"] = "Worker:Capabilities",
        ["--environments"] = "Worker:Environments",
        ["--segment"] = "Worker:Segment",
        ["--max-concurrency"] = "Worker:Max_Concurrency",
        ["--max-waiting"] = "Worker:Max_Waiting",
        ["--host-access"] = "Worker:Host_Access",
        ["--log"] = "Worker:Log",
    };

    internal required AgentOptions Agent { get; init; }

    internal required ImmutableArray<Uri> Api { get; init; }

    /// <summary>The silos' gateways for <c>--transport orleans</c>. Empty for the WebSocket transport.</summary>
    internal ImmutableArray<DnsEndPoint> Gateways { get; init; } = [];

    internal string ClusterId { get; init; } = TransportSettings.DefaultClusterId;

    internal required string Certificate { get; init; }

    internal required string Key { get; init; }

    internal required string Authority { get; init; }

    internal required TimeSpan Ping { get; init; }

    /// <summary>Policy data (<c>CAVRA_POLICY__DATA</c>); null uses the data shipped with this build.</summary>
    internal string? PolicyData { get; init; }

    internal string? Log { get; init; }

    /// <summary>The source of the logging settings.</summary>
    internal required IConfiguration Configuration { get; init; }

    internal static string Usage => $$$"""
        Usage: worker --name NAME --api https://HOST:PORT [options]
               worker --name NAME --transport orleans --gateway HOST:PORT [options]

          --name NAME             worker ID; must match the CN of its certificate
          --api URL[,URL...]      URL of the server's worker port; separate multiple servers with commas
          --transport NAME        websocket (default), or orleans to connect directly to the silos (trusted machines only)
          --gateway HOST:PORT,... silo gateway addresses for --transport orleans (cluster ID: CAVRA_CLUSTER__ID)
          --cert, --key, --ca     PEM files: worker certificate, private key and server CA (default: workers/NAME in the data directory)
          --data DIR              directory for the journal and working files (default: workers/NAME/data in the data directory)
          --capabilities A,B      capabilities that the worker offers
          --environments A,B      dev, staging, prod (default: {{{Default("--environments")}}})
          --segment NAME          network segment (default: {{{Default("--segment")}}})
          --max-concurrency N     maximum concurrent runs, 1 to 256 (default: {{{Default("--max-concurrency")}}})
          --host-access LEVEL     what steps can access on this machine: none, read (disks, processes, logs),
                                  or services (also restart units) (default: {{{Default("--host-access")}}})
          --config FILE           JSON settings file, e.g. {"Worker": {"Segment": "vpc-a"}, "Output": {"Limit": 1048576}}
          --log FILE              JSON log file (default: standard output)
          --bench-noop-executor   skip step execution, to benchmark a local development instance
          --check [options]       show which features steps can use with these options and how to enable the rest (no server required)
          --check-sandbox [DIR]   list the sandbox profiles that this machine supports and test their isolation (no server required)
          --apparmor-profile      print the AppArmor profiles for apparmor_parser

        You can also use environment variables for all settings: CAVRA_WORKER__SEGMENT, CAVRA_OUTPUT__LIMIT, CAVRA_SANDBOX__MAC, CAVRA_SANDBOX__UID,
        CAVRA_SANDBOX__NETWORK_ALLOW, CAVRA_SANDBOX__PROOF_MAX_AGE, CAVRA_POLICY__DATA, CAVRA_REDACTION__PATTERNS, CAVRA_WORKERS__PING, CAVRA_LOG_LEVEL.
        Vault settings: CAVRA_VAULT__ADDRESS, __ROLE_ID, __SECRET_ID_FILE, __CLUSTER and others (docs/guides/credentials.md).
        Log sinks and levels per category: the Serilog section, reloaded on SIGHUP (docs/guides/logging.md).
        """;

    private static string Default(string argument) => WorkerOptionTable.All.Single(o => o.Argument == argument).Default;

    /// <summary>Reads the settings from the arguments, the environment and the optional configuration file.</summary>
    /// <exception cref="AgentStartException">A setting is missing or invalid. The message names it.</exception>
    internal static WorkerSettings Read(string[] args, string currentFolder)
    {
        var (values, config, noop) = Parse(args);
        var builder = new ConfigurationBuilder();
        if (config is not null)
            builder.AddJsonFile(Path.GetFullPath(config, currentFolder), optional: false);
        var settings = builder.AddEnvironmentVariables("CAVRA_").AddInMemoryCollection(values!).Build();
        var name = settings["Worker:Name"] ?? throw new AgentStartException(
            "--name is missing. Specify the worker's ID, which is the CN of its certificate");
        var gateways = TransportSettings.ReadGateways(settings);
        var api = gateways.IsEmpty ? ReadApi(settings["Worker:Api"]) : [];
        if (noop && !gateways.All(gateway => IPAddress.TryParse(gateway.Host, out var address) && IPAddress.IsLoopback(address)))
            throw new AgentStartException("--bench-noop-executor requires a local development instance, but --gateway is not on loopback");
        if (noop && !api.All(IsLoopback))
            throw new AgentStartException("--bench-noop-executor requires a local development instance, but --api is not a loopback address");
        var own = DataDirectory.From(settings["Data"], currentFolder).Worker(name);
        var key = At(settings["Worker:Key"] ?? Path.Combine(own, "worker.key"), currentFolder);
        var agent = AgentSettings.Read(settings, name, currentFolder) with { NoopExecutor = noop };
        // The settings file can contain the API keys of log sinks, so steps must not read it.
        if (config is not null) agent = agent with { PrivatePaths = [.. agent.PrivatePaths, At(config, currentFolder)] };
        return new WorkerSettings
        {
            Api = api,
            Gateways = gateways,
            ClusterId = TransportSettings.ReadClusterId(settings),
            Certificate = At(settings["Worker:Cert"] ?? Path.Combine(own, "worker.crt"), currentFolder),
            Key = key,
            Authority = At(settings["Worker:Ca"] ?? Path.Combine(own, "ca.crt"), currentFolder),
            Ping = AgentSettings.ReadDuration("CAVRA_WORKERS__PING", settings["Workers:Ping"]) ?? ChannelPing.Interval,
            Log = settings["Worker:Log"] is { } log ? At(log, currentFolder) : null,
            Configuration = settings,
            PolicyData = settings["Policy:Data"] is { Length: > 0 } policy ? At(policy, currentFolder) : null,
            Agent = gateways.IsEmpty ? agent : GatewayConfinement.Apply(agent, gateways.Select(gateway => gateway.Port), key),
        };
    }

    private static (Dictionary<string, string> Values, string? Config, bool Noop) Parse(string[] args)
    {
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        string? config = null;
        var noop = false;
        for (var i = 0; i < args.Length; i++)
        {
            if (args[i] == "--bench-noop-executor")
            {
                noop = true;
                continue;
            }

            if (i + 1 == args.Length || (args[i] != "--config" && !Arguments.ContainsKey(args[i])))
                throw new AgentStartException(i + 1 == args.Length ? $"{args[i]} needs a value" : $"unknown option {args[i]}");
            if (args[i] == "--config")
                config = args[++i];
            else
                values[Arguments[args[i]]] = args[++i];
        }

        return (values, config, noop);
    }

    private static ImmutableArray<Uri> ReadApi(string? text) =>
        AgentSettings.List(text) is { IsEmpty: false } all
        && all.All(one => Uri.TryCreate(one, UriKind.Absolute, out var api) && api.Scheme == Uri.UriSchemeHttps)
            ? [.. all.Select(one => new Uri(one))]
            : throw new AgentStartException(
                "--api is missing or is not an https URL. Specify the server's worker port, such as https://127.0.0.1:8443. Separate multiple URLs "
                    + "with commas"
            );

    private static bool IsLoopback(Uri api) => api.IsLoopback || (IPAddress.TryParse(api.Host, out var address) && IPAddress.IsLoopback(address));

    private static string At(string path, string currentFolder) => Path.GetFullPath(path, currentFolder);
}
