using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Dev.Cluster;

/// <summary>Implements <c>cavra cluster up</c> and <c>cavra cluster status</c>.</summary>
internal static class ClusterCommand
{
    private const int MaxCount = 16;

    internal static Command Create(CliContext context) => new("cluster",
        "Start a local cluster or show cluster status") { CreateUpCommand(context), CreateStatusCommand(context) };

    private static Command CreateUpCommand(CliContext context)
    {
        var silos = CreateCountOption("--silos", "Number of silos (servers that manage run state)");
        var apis = CreateCountOption("--apis", "Number of API hosts (servers that handle API requests)");
        var workers = CreateCountOption("--workers", "Number of local workers");
        var engines = CreateCountOption(
            "--engines", "Number of additional workers that run inside a Cavra server process instead of as "
                + "standalone processes", min: 0, defaultValue: 0);
        var transport = CreateTransportOption();
        var config = new Option<string?>("--config") { Description = "JSON file of Cavra settings. Environment variables override the settings in this file.", HelpName = "FILE" };
        var command = new Command(
            "up",
            "Start a Cavra cluster on this machine\n"
                + "The cluster consists of silos (servers that manage run state), API hosts (servers that handle API requests), workers (processes that "
                + "run steps) and PostgreSQL. Press Ctrl-C to stop it."
        )
        {
            silos,
            apis,
            workers,
            engines,
            transport,
            config,
        };
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction(async parsed =>
        {
            var settings = LocalInstanceSettings.Load(context, parsed.GetValue(config)) with { WorkerCount = parsed.GetValue(workers) };
            await InstanceOwnerChecker.EnsureOwnInstanceAsync(context, settings.Data);
            await SystemDependencyInstaller.EnsureInstalledAsync(context, "cluster");
            var programs = ServerAssemblyPaths.LocateAssemblies();
            using var instanceLock = DataDirectoryLock.TryAcquire(settings.Data)
                ?? throw new CliFailureException(
                    $"an instance is already running in {settings.Data.Root}. Stop it with {context.CommandName} down, or use another data "
                        + $"directory: CAVRA_DATA=DIR {context.CommandName} cluster up"
                );
            await OrphanedProcessCleaner.StopOrphansAsync(context, settings.Data);
            PortAvailabilityChecker.EnsurePortIsFree("CAVRA_API_PORT", settings.ApiPort);
            PortAvailabilityChecker.EnsurePortIsFree("CAVRA_AGENT_PORT", settings.WorkerPort);
            using var gateways = parsed.GetValue(transport) == "orleans" ? new LocalGatewayProvider(context, settings.Data) : null;
            var cluster = new LocalCluster(context, new LocalInstallation(context, settings, programs), programs, gateways);
            using var supervisor = new ClusterSupervisor(context, cluster, parsed.GetValue(silos), parsed.GetValue(apis), parsed.GetValue(engines));
            return await supervisor.RunAsync();
        });
        return command;
    }

    private static Command CreateStatusCommand(CliContext context)
    {
        var command = new Command("status", "Show the release of each server and worker, and which ones need an upgrade");
        return command.WithApiHandler(context, "admin", async call =>
        {
            var cluster = await call.Client.Cluster.GetAsync(call.CancellationToken);
            if (call.Printer.TryPrintJson(cluster)) return ExitCodes.Ok;
            var outdatedMembers = cluster.Members.Where(m => m.Format < cluster.Newest).ToList();
            call.Printer.PrintFields(
                ("data format", $"version {cluster.Format}"),
                ("missing", string.Join(", ", cluster.MissingServers)),
                ("needs upgrade", string.Join(", ", outdatedMembers.Select(m => $"{Kind(m)} {m.Name} ({FormatRelease(m)})"))));
            call.Printer.PrintTable(
                cluster.Members,
                "no servers or workers",
                new("KIND", Kind),
                new("NAME", member => member.Name),
                new("RELEASE", FormatRelease),
                new("FORMAT", member => member.Format.ToText()));
            return ExitCodes.Ok;
        });
    }

    private static Option<string> CreateTransportOption() => new Option<string>("--transport")
    {
        Description = "How local workers connect to the cluster: `orleans` connects directly to the silos (servers that manage run state), "
            + "and `websocket` connects through the API hosts",
        DefaultValueFactory = _ => "orleans",
    }.AcceptOnlyFromAmong("orleans", "websocket");

    private static string Kind(FormatMember member) => member.Kind == "host" ? "server" : member.Kind;

    private static string FormatRelease(FormatMember member) => member.Release is { Length: > 0 } release ? release : "unknown";

    private static Option<int> CreateCountOption(string name, string description, int min = 1, int defaultValue = 2)
    {
        var option = new Option<int>(name) { Description = description, HelpName = "N", DefaultValueFactory = _ => defaultValue };
        option.Validators.Add(result =>
        {
            var value = result.GetValueOrDefault<int>();
            if (value < min || value > MaxCount) result.AddError($"{name} must be a number from {min} to {MaxCount}");
        });
        return option;
    }
}
