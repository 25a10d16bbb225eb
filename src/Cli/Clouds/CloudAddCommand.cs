using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Targets;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Clouds;
using CloudRecord = Cavra.Actors.Clouds.InventoryCloud;

namespace Cavra.Actors.Cli.Clouds;

/// <summary>Implements <c>cavra cloud add</c>.</summary>
internal sealed class CloudAddCommand
{
    private readonly Argument<string> _name = CloudCommands.Resource.CreateNameArgument();
    private readonly TargetOptions<CloudRecord> _settings = new(CloudFieldDefinitions.Schema, "AWS_REGION=eu-west-1");
    private readonly Option<bool> _replace = new("--replace") { Description = "Replace the cloud if one with this name already exists" };
    private readonly CloudKeys _keys = new();

    internal Command BuildCommand(CliContext context)
    {
        var command = new Command(
            "add",
            "Add a cloud account, or another service that has a CLI and a token\n"
                + "It then checks the worker's programs and both logins, except with --json.") { _name };
        foreach (var option in _settings.All.Concat(CloudKeys.CreateOptions()).Append(_replace))
            command.Add(option);
        command.Validators.Add(CloudKeys.ValidateOptions);
        return command.WithApiHandler(context, "admin", AddAsync);
    }

    private async Task<int> AddAsync(ApiCommandContext call)
    {
        var name = call.GetValue(_name);
        var values = await ReadValuesAsync(call, name);
        var existing = await call.Client.Clouds.ListAsync(call.CancellationToken).FirstOrDefaultAsync(c => c.Name == name, call.CancellationToken);
        if (existing is not null && !call.GetValue(_replace))
            throw new CliFailureException($"there is already a cloud named {name}. To change it, use {CliExecutable.Name} cloud edit {name}.");

        var request = TargetApiConverter.CreateRequest<CloudRequest>(values);
        request.Version = existing?.Version ?? 0;
        var stored = await _keys.SaveWithAsync(
            call, (string)values["environment"], existing, () => call.Client.Clouds[name].PutAsync(request, call.CancellationToken));
        call.Printer.PrintResponse(stored, () => CloudCommands.PrintCloud(call, stored));
        if (existing is not null)
            await CloudKeys.DeleteUnusedAsync(call, existing);
        return call.Printer.IsJson ? ExitCodes.Ok : await CheckAsync(call, name);
    }

    private async Task<Dictionary<string, object>> ReadValuesAsync(ApiCommandContext call, string name)
    {
        var values = _settings.ReadValues(call);
        foreach (var login in TargetCredentials.Logins)
        {
            if (await _keys.ReadAsync(call, name, login) is { } id)
                values[login + "_credential"] = id;
        }

        var cloud = CloudFieldDefinitions.Schema.Create(name, values);
        if ((cloud.WriteCredential ?? cloud.WriteRole) is null)
            throw new CliFailureException("the write login is missing. Specify --write-key-file FILE, or --write-role ARN for AWS.", ExitCodes.Usage);
        if (CloudFieldDefinitions.Schema.Validate(cloud).ToList() is [_, ..] problems)
            throw new CliFailureException(string.Join("; ", problems.Select(p => $"{GetOptionName(p.Field)}: {p.Message}")), ExitCodes.Usage);
        _keys.VerifyFiles(cloud.Provider, cloud.TokenVariable);
        return values;
    }

    private static string GetOptionName(string field) =>
        CloudFieldDefinitions.Schema.Fields.FirstOrDefault(definition => definition.Name == field)?.Option?.Name ?? field;

    private static async Task<int> CheckAsync(ApiCommandContext call, string name)
    {
        var exitCode = ExitCodes.Failed;
        try
        {
            exitCode = await CloudCommands.CheckAsync(call, name, ticket: null);
        }
        finally
        {
            if (exitCode != ExitCodes.Ok)
                call.Printer.PrintStatus($"{name} was added, but its check did not pass. To repeat it: {CliExecutable.Name} cloud check {name}");
        }

        return exitCode == ExitCodes.Ok ? ExitCodes.Ok : ExitCodes.Failed;
    }
}
