using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Targets;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Hosts;
using HostRecord = Cavra.Actors.Hosts.InventoryHost;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>Implements <c>cavra host add</c>, which adds hosts to the inventory.</summary>
internal sealed class HostAddCommand
{
    private const int MaxHosts = 100;

    private readonly Argument<string[]> _names = new("HOST")
    {
        Description = "Names of the hosts. To give an address, write NAME=ADDRESS or NAME=ADDRESS:PORT.",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly TargetOptions<HostRecord> _settings = new(HostFieldDefinitions.Schema, "role=web");
    private readonly Option<bool> _replace = new("--replace") { Description = "Replace the host if one with this name already exists" };

    private readonly Option<string?> _keyFile = new("--key-file")
    {
        Description = "SSH private key to log in with. It is saved as a credential of the environment.",
        HelpName = "FILE",
    };

    private readonly Option<bool> _yes = new("--yes", "-y") { Description = "Trust the fetched host keys without prompting" };

    internal static Command Create(CliContext context) => new HostAddCommand().BuildCommand(context);

    private Command BuildCommand(CliContext context)
    {
        // The address defaults to the host's name.
        _settings.Get<string?>(HostFieldDefinitions.Address).Required = false;
        var command = new Command(
            "add",
            "Add SSH hosts to the inventory\n"
                + "With several hosts, NAME=ADDRESS, --key-file or --yes, the command also fetches the host keys, asks you once to confirm them, "
                + "and tests each login.")
        {
            _names,
        };
        foreach (var option in _settings.All.Concat([_replace, _keyFile, _yes])) command.Add(option);
        return command.WithApiHandler(context, "admin", AddHostsAsync);
    }

    private async Task<int> AddHostsAsync(ApiCommandContext call)
    {
        var values = _settings.ReadValues(call);
        if (call.GetValue(_names) is not [var name] || name.Contains('=', StringComparison.Ordinal) || call.GetValue(_keyFile) is not null
            || call.GetValue(_yes))
            return await SetUpHostsAsync(call, values);
        values.TryAdd(HostFieldDefinitions.Address.Name, name);
        var request = TargetApiConverter.CreateRequest<HostRequest>(values);
        if (!call.GetValue(_replace)) request.Version = 0;
        var stored = await call.Client.Hosts[name].PutAsync(request, call.CancellationToken);
        call.Printer.PrintResponse(stored, () => HostCommands.PrintHost(call, stored));
        if (stored.HostKeys.Count == 0)
            call.Printer.PrintStatus($"Steps cannot connect until you save a host key: {CliExecutable.Name} host scan {stored.Name}");
        else if (!call.Printer.IsJson)
            call.Printer.PrintStatus($"To see what will work there: {CliExecutable.Name} host test {stored.Name}");
        return ExitCodes.Ok;
    }

    private async Task<int> SetUpHostsAsync(ApiCommandContext call, Dictionary<string, object> values)
    {
        var names = call.GetValue(_names);
        var settings = HostFieldDefinitions.Schema.Create("", values);
        var address = (string?)values.GetValueOrDefault(HostFieldDefinitions.Address.Name);
        if (names.Length > MaxHosts)
            throw new CliFailureException($"specify at most {MaxHosts} hosts. For more, use `{CliExecutable.Name} host import`.", ExitCodes.Usage);
        if (address is not null && (names.Length > 1 || names[0].Contains('=', StringComparison.Ordinal)))
            throw new CliFailureException("--address is for a single plain name. Write each host as NAME=ADDRESS instead.", ExitCodes.Usage);
        if (call.GetValue(_keyFile) is not null && (settings.KeyCredential is not null || settings.Certificate))
            throw new CliFailureException("specify only one of --key-file, --key and --certificate.", ExitCodes.Usage);
        var endpoints = names.Select(name => HostEndpoint.Parse(name, settings.User, address, settings.Port)).ToList();
        if (endpoints.GroupBy(e => e.Name, StringComparer.Ordinal).FirstOrDefault(same => same.Count() > 1) is { } repeated)
            throw new CliFailureException($"{repeated.Key} is listed twice.", ExitCodes.Usage);
        using var key = call.GetValue(_keyFile) is { } path ? await SshKeyFile.ReadAsync(call.Context, path) : null;
        if (key is not null) values[HostFieldDefinitions.KeyCredential.Name] = key.CredentialId;
        var setup = new HostSetup(call, values)
        {
            Key = key,
            ShouldReplace = call.GetValue(_replace),
            IsConfirmed = call.GetValue(_yes),
        };
        return await setup.RunAsync(endpoints);
    }
}
