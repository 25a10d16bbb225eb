using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Sources;

/// <summary>Implements <c>cavra source edit</c>.</summary>
internal sealed class SourceEditCommand() : ResourceEditCommand<RunbookSource>(SourceCommands.Resource)
{
    protected override string[] ReadOnlyFields => ["push_id", "push_path", "state"];

    internal static Command Create(CliContext context) => new SourceEditCommand().BuildCommand(context, "admin", SourceAddCommand.Create(context));

    protected override string? FindFieldName(string option) => option switch
    {
        "--git" => "url",
        "--every" => "every_seconds",
        "--host-key" => "host_keys",
        "--key" => "key_credential",
        _ => null,
    };

    protected override async Task<Action<ResourceSettings>> ReadChangeAsync(ApiCommandContext call, Option option, RunbookSource stored)
    {
        string GetText() => call.Parsed.GetRequiredValue<string>(option.Name);
        return option.Name switch
        {
            "--every" => SetField(call, option, SourceAddCommand.ParseIntervalSeconds(GetText())),
            "--signers" => SetField(call, option, await SourceAddCommand.ReadSignersAsync(call, GetText())),
            _ => await base.ReadChangeAsync(call, option, stored),
        };
    }

    protected override Task<int> CompleteAsync(ApiCommandContext call, RunbookSource saved, RunbookSource former) =>
        SourceCommands.SyncAndPrintStatusAsync(call, saved.Name);
}
