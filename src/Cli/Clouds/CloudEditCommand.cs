using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Targets;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Clouds;
using CloudRecord = Cavra.Actors.Clouds.InventoryCloud;

namespace Cavra.Actors.Cli.Clouds;

/// <summary>Implements <c>cavra cloud edit</c>.</summary>
internal sealed class CloudEditCommand() : TargetEditCommand<CloudRecord, InventoryCloud>(CloudFieldDefinitions.Schema, CloudCommands.Resource)
{
    private readonly CloudKeys _keys = new();

    protected override string[] CompoundOptions => CloudKeys.OptionNames;

    internal static Command Create(CliContext context)
    {
        var command = new CloudEditCommand().BuildCommand(context, "admin", new CloudAddCommand().BuildCommand(context));
        command.Validators.Add(CloudKeys.ValidateOptions);
        return command;
    }

    protected override bool HasEntries(string option) => option == "--var" || base.HasEntries(option);

    /// <summary>A login is a credential or a role, so setting one removes the other.</summary>
    protected override async Task<Action<ResourceSettings>> ReadChangeAsync(ApiCommandContext call, Option option, InventoryCloud stored)
    {
        if (option.Name[2..].Split('-') is not [("read" or "write") and var login, var kind, ..])
            return await base.ReadChangeAsync(call, option, stored);

        var value = kind == "key" ? await _keys.ReadAsync(call, stored.Name, login) : call.Parsed.GetValue<string?>(option.Name);
        _keys.VerifyFiles(
            call.Parsed.GetValue<string?>("--provider") ?? stored.Provider, call.Parsed.GetValue<string?>("--token-variable") ?? stored.TokenVariable);
        return settings =>
        {
            settings[login + "_role"] = kind == "role" ? value : null;
            settings[login + "_credential"] = kind == "role" ? null : value;
        };
    }

    protected override Task<(InventoryCloud Saved, InventoryCloud Former)> SaveAsync(
        ApiCommandContext call, string path, InventoryCloud stored, Action<ResourceSettings> change) =>
        _keys.SaveWithAsync(
            call, call.Parsed.GetValue<string?>("--environment") ?? stored.Environment, stored, () => base.SaveAsync(call, path, stored, change));

    protected override async Task<int> CompleteAsync(ApiCommandContext call, InventoryCloud saved, InventoryCloud former)
    {
        if (saved.ReadCredential != former.ReadCredential || saved.WriteCredential != former.WriteCredential)
            await CloudKeys.DeleteUnusedAsync(call, former);
        return call.Printer.PrintResponse(saved, () => CloudCommands.PrintCloud(call, saved));
    }
}
