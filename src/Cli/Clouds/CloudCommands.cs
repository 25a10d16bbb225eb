using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Targets;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Clouds;
using CloudRecord = Cavra.Actors.Clouds.InventoryCloud;
using TargetReference = Cavra.Actors.Targets.TargetReference;

namespace Cavra.Actors.Cli.Clouds;

/// <summary>Implements <c>cavra cloud</c>, which manages the clouds in the inventory (docs/guides/clouds.md).</summary>
internal static class CloudCommands
{
    internal static readonly ResourceCommandFactory<InventoryCloud> Resource = new("cloud", client => client.Clouds);

    internal static Command Create(CliContext context) => new("cloud", "Manage the cloud accounts that commands can use")
    {
        new CloudAddCommand().BuildCommand(context),
        CloudEditCommand.Create(context),
        Resource.CreateListCommand(
            context,
            "List clouds",
            $"no clouds; add one with: {CliExecutable.Name} cloud add NAME --provider aws --env dev --write-key-file FILE",
            new("CLOUD", cloud => cloud.Name),
            new("ENVIRONMENT", cloud => cloud.Environment),
            new("PROVIDER", cloud => cloud.Provider),
            new("PROGRAMS", cloud => cloud.Programs.ToText()),
            new("LABELS", cloud => TargetFormatter.FormatLabels(cloud.Labels))),
        Resource.CreateShowCommand(context, "Show a cloud's settings and its latest changes", PrintWithChangesAsync),
        CreateCheckCommand(context),
        Resource.CreateCheckedRemoveCommand(
            context, "Remove a cloud from the inventory, with the keys that `cavra cloud add` stored", CloudKeys.DeleteUnusedAsync),
    };

    /// <summary>Returns the value of a request's <c>target</c> field.</summary>
    internal static string? ToTarget(string? name) => name is null ? null : new TargetReference(CloudRecord.KindName, name).ToString();

    internal static void PrintCloud(ApiCommandContext call, InventoryCloud cloud) => call.Printer.PrintFields(
    [
        ("cloud", cloud.Name),
        ("environment", cloud.Environment),
        .. TargetFormatter.ListDetails(CloudFieldDefinitions.Schema.Fields, cloud),
        ("reads", cloud is { ReadCredential: "", ReadRole: "" } ? "need approval, because there is no read login" : ""),
        ("labels", TargetFormatter.FormatLabels(cloud.Labels)),
        ("updated", TargetFormatter.FormatUpdate(cloud.UpdatedAt, cloud.UpdatedBy, cloud.Version)),
    ]);

    internal static async Task<int> CheckAsync(ApiCommandContext call, string name, string? ticket)
    {
        var run = await call.Client.Clouds[name].Check.PostAsync(new CloudCheck { TicketId = ticket }, call.CancellationToken);
        var exitCode = await DoCommand.WatchCommandAsync(call, run, null);
        if (exitCode == ExitCodes.Ok)
            call.Printer.PrintStatus($"{name} passed its check");
        return exitCode;
    }

    private static Task PrintWithChangesAsync(ApiCommandContext call, InventoryCloud cloud)
    {
        PrintCloud(call, cloud);
        return TargetChangesPrinter.PrintAsync(call, new() { Target = ToTarget(cloud.Name) }, $"--cloud {cloud.Name}");
    }

    private static Command CreateCheckCommand(CliContext context)
    {
        var name = Resource.CreateNameArgument();
        var ticket = new Option<string?>("--ticket", "-t") { Description = "Ticket ID for the test run (default: CHECK-CLOUD)", HelpName = "ID" };
        var command = new Command("check", "Look for a cloud's programs on a worker, and run its check command with each login") { name, ticket };
        return command.WithApiHandler(context, "admin", call => CheckAsync(call, call.GetValue(name), call.GetValue(ticket)));
    }
}
