using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Demo.Database;
using Cavra.Actors.Cli.Dev.Demo.Kube;
using Cavra.Actors.Cli.Dev.Demo.Machines;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Hosts;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Demo;

/// <summary>Implements <c>cavra demo</c> and its <c>hosts</c> subcommand.</summary>
internal static class DemoCommand
{
    internal static Command Create(CliContext context) =>
        new("demo", "Create demo hosts, a Kubernetes cluster, a database and sample data")
        {
            CreateHostsCommand(context),
            DemoKubeCommand.Create(context), DemoDatabaseCommand.Create(context),
            DemoHistoryCommand.Create(context),
        };

    private static Command CreateHostsCommand(CliContext context)
    {
        var remove = new Option<bool>("--remove") { Description = "Remove the demo hosts and their files" };
        var environment = HostCommands.CreateEnvironmentOption("Environment for the hosts (default: dev for new hosts, unchanged for existing hosts)");
        environment.AcceptOnlyFromAmong("dev", "staging", "prod");
        var output = new Option<string>("--output", "-o")
        {
            Description = "Output format",
            DefaultValueFactory = _ => "table",
            HelpName = "json|table",
        };
        output.AcceptOnlyFromAmong("json", "table");
        var command = new Command("hosts", "Start five local SSH hosts and add them to the inventory (requires root)")
        {
            remove,
            environment,
            output,
        };
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var data = ApiConnectionSettings.FindDataDirectory(context);
            var printer = new CliOutputPrinter(context, parsed.GetValue(output) == "json");
            if (!parsed.GetValue(remove)) await StartDemoHostsAsync(context, data, parsed.GetValue(environment), printer, cancellationToken);
            else if (await DemoHostCleanup.RemoveAsync(data, cancellationToken)) printer.PrintLine("cavra: removed the demo hosts");
            else printer.PrintLine("cavra: there are no demo hosts");
            return ExitCodes.Ok;
        });
        return command;
    }

    private static async Task StartDemoHostsAsync(
        CliContext context, DataDirectory data, string? environment, CliOutputPrinter printer, CancellationToken cancellationToken)
    {
        // Demo hosts require root. Without root, skip installing dependencies so that the user sees the privilege error first.
        if (Environment.IsPrivilegedProcess) await SystemDependencyInstaller.EnsureInstalledAsync(context, "demo");
        var machines = await DemoHostManager.StartAsync(data, cancellationToken);
        PrintHosts(printer, machines);
        using var api = DemoInventoryClient.CreateApiClient(data);
        var cavra = context.CommandName;
        if (api is null) printer.PrintStatus($"The hosts are not in the inventory because Cavra is not running. Run `{cavra} up`, then try again.");
        else await new DemoInventoryClient(api.Client).RegisterHostsAsync(machines, environment, cancellationToken);
        if (printer.IsJson) return;
        printer.PrintLine("");
        printer.PrintLine("Try:");
        printer.PrintLine($"  {cavra} host list --label site=demo");
        printer.PrintLine($"  {cavra} run start rb-rolling-restart --ticket ROLL-1 --watch");
        printer.PrintLine($"  ssh -F {DemoSshConfigWriter.GetConfigPath(data.DemoDirectory)} web-1");
        printer.PrintLine($"To remove the hosts, run {cavra} demo hosts --remove");
    }

    private static void PrintHosts(CliOutputPrinter printer, IReadOnlyList<RunningDemoHost> machines)
    {
        var rows = machines.Select(DemoHostSummary.FromHost).ToList();
        if (printer.TryPrintJson(ApiValue.Serialize(rows, DemoJsonContext.Default.ListDemoHostSummary))) return;
        printer.PrintTable(
            rows,
            "",
            new("HOST", host => host.Name),
            new("LOGIN", host => $"{host.User}@{host.Address}"),
            new("DESCRIPTION", host => DemoHostManager.GetDescription(host.Name)),
            new("HOST KEY", host => host.HostKeyFingerprint));
    }
}
