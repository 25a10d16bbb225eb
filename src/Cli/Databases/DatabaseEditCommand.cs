using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Targets;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Databases;
using DatabaseRecord = Cavra.Actors.Databases.InventoryDatabase;

namespace Cavra.Actors.Cli.Databases;

/// <summary>Implements <c>cavra db edit</c>.</summary>
internal sealed class DatabaseEditCommand()
    : TargetEditCommand<DatabaseRecord, InventoryDatabase>(DatabaseFieldDefinitions.Schema, DatabaseCommands.Resource)
{
    private readonly DatabasePasswords _passwords = new();

    protected override string[] CompoundOptions => ["--read-password-file", "--write-password-file"];

    internal static Command Create(CliContext context)
    {
        var command = new DatabaseEditCommand().BuildCommand(context, "admin", new DatabaseAddCommand().BuildCommand(context));
        command.Validators.Add(DatabaseAddCommand.ValidatePasswordOptions);
        return command;
    }

    protected override async Task<Action<ResourceSettings>> ReadChangeAsync(ApiCommandContext call, Option option, InventoryDatabase stored)
    {
        switch (option)
        {
            case Option<string> { Name: "--ca-file" } file:
                return SetField(call, option, await DatabaseAddCommand.ReadAuthorityAsync(call, call.GetValue(file)!));
            case Option<string> { Name: "--url" } url when call.GetValue(url)!.Contains('@', StringComparison.Ordinal):
                // The URL's user replaces the stored one.
                return SetField(call, option, call.GetValue(url)) + (fields => fields["read_user"] = null);
            case Option<string> file when CompoundOptions.Contains(file.Name):
                var user = file.Name.Split('-')[2];
                var id = await _passwords.ReadFileAsync(call, stored.Name, user, call.GetValue(file)!);
                return settings => settings[user + "_credential"] = id;
            default:
                return await base.ReadChangeAsync(call, option, stored);
        }
    }

    protected override Task<(InventoryDatabase Saved, InventoryDatabase Former)> SaveAsync(
        ApiCommandContext call, string path, InventoryDatabase stored, Action<ResourceSettings> change) =>
        _passwords.SaveWithAsync(
            call, call.Parsed.GetValue<string?>("--environment") ?? stored.Environment, stored, () => base.SaveAsync(call, path, stored, change));

    protected override async Task<int> CompleteAsync(ApiCommandContext call, InventoryDatabase saved, InventoryDatabase former)
    {
        if (saved.ReadCredential != former.ReadCredential || saved.WriteCredential != former.WriteCredential)
            await DatabasePasswords.DeleteUnusedAsync(call, former);
        return call.Printer.PrintResponse(saved, () => DatabaseCommands.PrintDatabase(call, saved));
    }
}
