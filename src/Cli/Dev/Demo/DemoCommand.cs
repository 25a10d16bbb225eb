using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Demo.Machines;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Hosts;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Hosts;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Demo;

/// <summary>Implements <c>cavra demo</c> and its <c>hosts</c> subcommand.</summary>
internal static class DemoCommand
{
    internal static Command Create(CliContext context) =>
        new("demo", "Create demo hosts and sample data") { Hosts(context), HistoryCommand.Create(context) };

    private static Command Hosts(CliContext context)
    {
        var remove = new Option<bool>("--remove") { Description = "Remove the demo hosts and their files" };
        var environment = HostCommands.Environment("Environment for the hosts (default: their current environment, or dev)");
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
        if (!ManagedProgram.IsThis) return command.ByManagedProgram();
        command.SetAction(async (parsed, stop) =>
        {
            var data = ApiTarget.FindData(context);
            var printer = new Printer(context, parsed.GetValue(output) == "json");
            if (!parsed.GetValue(remove)) await StartAsync(context, data, parsed.GetValue(environment), printer, stop);
            else if (await DemoRemoval.RemoveAsync(data, stop)) printer.Line("cavra: removed the demo hosts");
            else printer.Line("cavra: there are no demo hosts");
            return ExitCodes.Ok;
        });
        return command;
    }

    private static async Task StartAsync(
        CliContext context, DataDirectory data, string? environment, Printer printer, CancellationToken cancellationToken)
    {
        // Demo hosts require root. Without root, skip installing dependencies so that the user sees the privilege error first.
        if (Environment.IsPrivilegedProcess) await Requirements.EnsureAsync(context, "demo");
        var machines = await DemoHosts.StartAsync(data, cancellationToken);
        Print(printer, machines);
        using var api = DemoInventory.Connect(data);
        var cavra = context.CommandName;
        if (api is null) printer.Remark($"The hosts are not in the inventory because Cavra is not running. Run {cavra} up, then try again.");
        else await new DemoInventory(api).AddAsync(machines, environment, cancellationToken);
        if (printer.Json) return;
        printer.Line("");
        printer.Line("Try:");
        printer.Line($"  {cavra} host list --label site=demo");
        printer.Line($"  {cavra} run start rb-rolling-restart --ticket ROLL-1 --watch");
        printer.Line($"  ssh -F {MachineLogin.ConfigurationOf(data.Demo)} web-1");
        printer.Line($"To remove the hosts, run {cavra} demo hosts --remove");
    }

    private static void Print(Printer printer, IReadOnlyList<Machine> machines)
    {
        var rows = new JsonArray([.. machines.Select(m => new JsonObject
        {
            ["name"] = m.Name,
            ["address"] = m.Address,
            ["port"] = Machine.Port,
            ["user"] = Machine.User,
            ["key_file"] = m.KeyFile,
            ["host_key"] = m.HostKey,
            ["host_key_fingerprint"] = InventoryHost.FingerprintOf(m.HostKey),
        })]).Element();
        if (printer.Json)
        {
            printer.Document(rows);
            return;
        }

        printer.Table(
            rows.EnumerateArray(),
            "",
            new Column("HOST", "name"),
            new Column("LOGIN", h => $"{h.Text("user")}@{h.Text("address")}"),
            new Column("DESCRIPTION", h => DemoHosts.DescriptionOf(h.Text("name"))),
            new Column("HOST KEY", "host_key_fingerprint"));
    }
}
