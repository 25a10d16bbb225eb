using System.CommandLine;
using Cavra.Actors.Cli.Connection;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>Implements <c>cavra host edit</c>.</summary>
internal sealed class HostEditCommand() : ResourceEditCommand(HostCommands.Resource)
{
    protected override string[] ReadOnlyFields => ["host_key_fingerprints", "source", "missing_since"];

    internal static Command Create(CliContext context) => new HostEditCommand().BuildCommand(context, "admin", HostAddCommand.Create(context));

    protected override string? FindFieldName(string option) => option switch
    {
        "--key" => "key_credential",
        "--host-key" => "host_keys",
        "--label" => "labels",
        "--jump" => "jump_host",
        _ => null,
    };

    protected override Task<int> CompleteAsync(ApiCommandContext call, JsonElement saved, JsonElement former) =>
        Task.FromResult(call.Printer.PrintResponse(saved, () => HostCommands.PrintHost(call, saved)));
}
