using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Targets;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Hosts;
using HostRecord = Cavra.Actors.Hosts.InventoryHost;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>Implements <c>cavra host edit</c>.</summary>
internal sealed class HostEditCommand() : TargetEditCommand<HostRecord, InventoryHost>(HostFieldDefinitions.Schema, HostCommands.Resource)
{
    internal static Command Create(CliContext context) => new HostEditCommand().BuildCommand(context, "admin", HostAddCommand.Create(context));

    protected override Task<int> CompleteAsync(ApiCommandContext call, InventoryHost saved, InventoryHost former) =>
        Task.FromResult(call.Printer.PrintResponse(saved, () => HostCommands.PrintHost(call, saved)));
}
