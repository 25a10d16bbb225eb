using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Dev.Cluster;

/// <summary>Implements <c>cavra cluster up</c> and <c>cavra cluster status</c>.</summary>
internal static class ClusterCommand
{
    private const int Most = 16;

    internal static Command Create(CliContext context) => new("cluster",
        "Start a local cluster or show cluster status") { Up(context), Status(context) };

    private static Command Up(CliContext context)
    {
        var silos = Count("--silos", "Number of silos (servers that hold run state)");
        var apis = Count("--apis", "Number of API hosts");
        var workers = Count("--workers", "Number of local workers");
        var engines = Count("--engines", "Number of additional workers to run as server processes with the worker role", least: 0, whenAbsent: 0);
        var transport = CreateTransportOption();
        var config = new Option<string?>("--config") { Description = "JSON settings file; environment variables take precedence", HelpName = "FILE" };
        var command = new Command(
            "up",
            "Start a local cluster of silos, API hosts, workers and PostgreSQL (Ctrl-C to stop)"
        )
        {
            silos,
            apis,
            workers,
            engines,
            transport,
            config,
        };
        if (!ManagedProgram.IsThis) return command.ByManagedProgram();
        command.SetAction(async parsed =>
        {
            var settings = UpSettings.Read(context, parsed.GetValue(config)) with { Workers = parsed.GetValue(workers) };
            await Requirements.EnsureAsync(context, "cluster");
            var programs = Programs.Find();
            using var held = UpLock.TryTake(settings.Data)
                ?? throw new CliFailureException(
                    $"an instance is already running in {settings.Data.Root}. Stop it with {context.CommandName} down, or use another data "
                        + $"directory: CAVRA_DATA=DIR {context.CommandName} cluster up"
                );
            await Leftovers.StopAsync(context, settings.Data);
            Ports.MustBeFree("CAVRA_API_PORT", settings.ApiPort);
            Ports.MustBeFree("CAVRA_AGENT_PORT", settings.AgentPort);
            using var gateways = parsed.GetValue(transport) == "orleans" ? new LocalGateways(context, settings.Data) : null;
            var cluster = new LocalCluster(context, new LocalInstallation(context, settings, programs), programs, gateways);
            using var supervisor = new ClusterSupervisor(context, cluster, parsed.GetValue(silos), parsed.GetValue(apis), parsed.GetValue(engines));
            return await supervisor.RunAsync();
        });
        return command;
    }

    private static Command Status(CliContext context)
    {
        var command = new Command("status", "Show the version of each server and worker, and which of them must be upgraded to enable new features");
        return command.Acting(context, "admin", async call =>
        {
            var cluster = await call.Api.GetAsync("/api/v1/cluster", call.Stop);
            if (call.Printer.WroteJson(cluster)) return ExitCodes.Ok;
            var newest = cluster.Number("newest") ?? 0;
            var older = cluster.Items("members").Where(m => m.Number("format") < newest).ToList();
            call.Printer.Facts(
                ("data format", $"version {cluster.Text("format")} (latest supported: {newest})"),
                ("needs upgrade", string.Join(", ", older.Select(m => $"{Kind(m)} {m.Text("name")} ({Release(m)})"))));
            call.Printer.Table(
                cluster.Items("members"), "no servers or workers", new Column("KIND", Kind), new Column("NAME", "name"),
                new Column("RELEASE", Release), new Column("FORMAT", "format"));
            return ExitCodes.Ok;
        });
    }

    private static Option<string> CreateTransportOption() => new Option<string>("--transport")
    {
        Description = "How local workers connect: directly to the silos, or by WebSocket to the API hosts",
        DefaultValueFactory = _ => "orleans",
    }.AcceptOnlyFromAmong("orleans", "websocket");

    private static string Kind(JsonElement member) => member.Text("kind") == "host" ? "server" : member.Text("kind");

    private static string Release(JsonElement member) => member.Text("release") is { Length: > 0 } release ? release : "an earlier release";

    private static Option<int> Count(string name, string what, int least = 1, int whenAbsent = 2)
    {
        var option = new Option<int>(name) { Description = what, HelpName = "N", DefaultValueFactory = _ => whenAbsent };
        option.Validators.Add(result =>
        {
            var value = result.GetValueOrDefault<int>();
            if (value < least || value > Most) result.AddError($"{name} must be a number from {least} to {Most}");
        });
        return option;
    }
}
